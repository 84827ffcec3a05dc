package org.steelworks.core.device;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;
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
            if (atMs > own.readmittedMs().getOrDefault(device, -1L) && !hasNewsAfter(device, atMs)) {
                earlierLift(device, atMs).ifPresent(ms -> events.add(new DeviceEvent.Readmitted(device, ms)));
                events.add(new DeviceEvent.Readmitted(
                        device, atMs, copy.liftedSinceMs().get(device)));
            }
        });
        copy.findings().stream()
                .filter(finding -> own.findings().stream().noneMatch(known -> isSame(known, finding)))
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
        return events.stream()
                .flatMap(event -> {
                    if (event instanceof DeviceEvent.Found found) {
                        return Stream.of(found.finding().worker());
                    } else if (event instanceof DeviceEvent.Excluded excluded) {
                        return Stream.ofNullable(excluded.exclusion().worker());
                    } else if (event instanceof DeviceEvent.Disputed disputed) {
                        return disputed.dispute().devices().stream();
                    }
                    return event instanceof DeviceEvent.Readmitted lifted ? Stream.of(lifted.device()) : Stream.empty();
                })
                .toList();
    }

    /** An event has one audit of each device, so several audits of a device need several events. */
    private List<DeviceEvent> audits() {
        List<Map<String, Long>> rounds = new ArrayList<>();
        copy.cleanMs().forEach((device, times) -> {
            long latest = own.cleanMs().getOrDefault(device, List.of()).stream().reduce(-1L, Math::max);
            List<Long> later = times.stream().filter(time -> time > latest).toList();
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
                .filter(finding -> own.findings().stream().anyMatch(known -> known.isOpen() && isSame(known, finding)))
                .map(Finding::liftedMs)
                .filter(liftedMs -> !hasNewsAfter(device, liftedMs))
                .findFirst();
    }

    /** A readmission must not lift what came after it. */
    private boolean hasNewsAfter(String device, long atMs) {
        return own.findings().stream().anyMatch(known -> known.device().equals(device) && known.foundMs() > atMs)
                || own.exclusions().stream().anyMatch(known -> device.equals(known.device()) && known.sinceMs() > atMs);
    }

    private static boolean isSame(Finding first, Finding second) {
        return first.withTimes(0, 0).equals(second.withTimes(0, 0));
    }

    private Finding liftedIfReadmitted(Finding finding) {
        long readmittedMs = own.readmittedMs().getOrDefault(finding.device(), -1L);
        return finding.isOpen() && finding.foundMs() <= readmittedMs
                ? finding.withTimes(finding.cleanMs(), readmittedMs)
                : finding;
    }

    private boolean isMissing(Exclusion exclusion) {
        String device = Objects.requireNonNull(exclusion.device());
        return own.exclusions().stream()
                        .noneMatch(known -> device.equals(known.device()) && known.sinceMs() >= exclusion.sinceMs())
                && own.liftedSinceMs().getOrDefault(device, -1L) != exclusion.sinceMs()
                && own.readmittedMs().getOrDefault(device, -1L) < exclusion.sinceMs();
    }
}
