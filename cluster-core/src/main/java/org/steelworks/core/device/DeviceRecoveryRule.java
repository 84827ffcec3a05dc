package org.steelworks.core.device;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.steelworks.core.device.DeviceRecord.Stored;

/**
 * Finds what a copy of the record of devices has and the journal's record lacks. Both may have changed since they parted,
 * so neither replaces the other.
 */
public record DeviceRecoveryRule(Stored own, Stored copy) {
    /**
     * Returns the events that add it.
     *
     * @param jobExists a dispute ends with its job
     */
    public List<DeviceEvent> events(Predicate<String> jobExists) {
        List<DeviceEvent> events = new ArrayList<>(audits());
        copy.readmittedMs().forEach((device, atMs) -> {
            if (readmissionSince(device, atMs).isEmpty() && !hasNewsAfter(device, atMs)) {
                earlierLift(device, atMs).ifPresent(ms -> events.add(new DeviceEvent.Readmitted(device, ms)));
                events.add(new DeviceEvent.Readmitted(
                        device, atMs, copy.liftedSinceMs().get(device)));
            }
        });
        copy.findings().stream()
                .filter(finding -> own.findings().stream().noneMatch(known -> known.isSameVerdict(finding)))
                .forEach(finding -> events.add(new DeviceEvent.Found(liftedIfReadmitted(finding))));
        copy.exclusions().stream().filter(this::isMissing).forEach(each -> events.add(new DeviceEvent.Excluded(each)));
        copy.disputes().stream()
                .filter(dispute -> jobExists.test(dispute.job()))
                .filter(dispute -> own.disputes().stream()
                        .noneMatch(known -> known.job().equals(dispute.job()) && known.sinceMs() >= dispute.sinceMs()))
                .forEach(dispute -> events.add(new DeviceEvent.Disputed(dispute)));
        return events;
    }

    /** The devices that the events name, apart from clean audits. */
    public static List<String> devices(List<DeviceEvent> events) {
        List<String> names = new ArrayList<>();
        events.forEach(event -> event.accept(new Naming(names)));
        return List.copyOf(names);
    }

    private record Naming(List<String> names) implements DeviceEvent.Visitor {
        @Override
        public void on(DeviceEvent.Found event) {
            names.add(event.finding().worker());
        }

        @Override
        public void on(DeviceEvent.Audited event) {}

        @Override
        public void on(DeviceEvent.Disputed event) {
            names.addAll(event.dispute().devices());
        }

        @Override
        public void on(DeviceEvent.Excluded event) {
            Optional.ofNullable(event.exclusion().worker()).ifPresent(names::add);
        }

        @Override
        public void on(DeviceEvent.Readmitted event) {
            names.add(event.device());
        }
    }

    /** An event has one audit of each device, so several audits of a device need several events. */
    private List<DeviceEvent> audits() {
        List<Map<String, Long>> rounds = new ArrayList<>();
        copy.cleanMs().forEach((device, times) -> {
            List<Long> known = own.cleanMs().getOrDefault(device, List.of());
            List<Long> later = times.stream()
                    .filter(time -> known.stream().allMatch(knownMs -> time > knownMs))
                    .toList();
            for (int i = 0; i < later.size(); i++) {
                if (i == rounds.size()) {
                    rounds.add(new TreeMap<>());
                }
                rounds.get(i).put(device, later.get(i));
            }
        });
        return rounds.stream().<DeviceEvent>map(DeviceEvent.Audited::new).toList();
    }

    /** When the copy lifted the journal's open findings, if the device was readmitted once more afterwards. */
    private Optional<Long> earlierLift(String device, long lastMs) {
        return copy.findings().stream()
                .filter(finding -> finding.device().equals(device) && !finding.isOpen() && finding.liftedMs() < lastMs)
                .filter(finding ->
                        own.findings().stream().anyMatch(known -> known.isOpen() && known.isSameVerdict(finding)))
                .map(Finding::liftedMs)
                .filter(liftedMs -> !hasNewsAfter(device, liftedMs))
                .findFirst();
    }

    /** A readmission must not lift what came after it. */
    private boolean hasNewsAfter(String device, long atMs) {
        return own.findings().stream().anyMatch(known -> known.device().equals(device) && known.foundMs() > atMs)
                || own.exclusions().stream().anyMatch(known -> device.equals(known.device()) && known.sinceMs() > atMs);
    }

    /** The time of the device's last readmission in the journal, unless that was before {@code sinceMs}. */
    private Optional<Long> readmissionSince(String device, long sinceMs) {
        return Optional.ofNullable(own.readmittedMs().get(device)).filter(atMs -> atMs >= sinceMs);
    }

    private Finding liftedIfReadmitted(Finding finding) {
        return readmissionSince(finding.device(), finding.foundMs())
                .filter(atMs -> finding.isOpen())
                .map(atMs -> finding.withTimes(finding.cleanMs(), atMs))
                .orElse(finding);
    }

    private boolean isMissing(Exclusion exclusion) {
        String device = Objects.requireNonNull(exclusion.device());
        return own.exclusions().stream()
                        .noneMatch(known -> device.equals(known.device()) && known.sinceMs() >= exclusion.sinceMs())
                && !Objects.equals(own.liftedSinceMs().get(device), exclusion.sinceMs())
                && readmissionSince(device, exclusion.sinceMs()).isEmpty();
    }
}
