package org.steelworks.core.device;

import java.util.List;
import java.util.Optional;

/** A snapshot of the {@link DeviceRecord}. Lists are in the order of their events. */
public record DeviceReport(List<Finding> findings, List<Exclusion> exclusions, List<Dispute> disputes) {
    public static final DeviceReport EMPTY = new DeviceReport(List.of(), List.of(), List.of());

    public DeviceReport {
        findings = List.copyOf(findings);
        exclusions = List.copyOf(exclusions);
        disputes = List.copyOf(disputes);
    }

    public DeviceReport withoutDisputes() {
        return new DeviceReport(findings, exclusions, List.of());
    }

    /** @param gpu the UUID of the worker's GPU, or empty */
    public Optional<Exclusion> exclusionOf(String worker, String gpu) {
        return exclusions.stream()
                .filter(exclusion -> worker.equals(exclusion.device()) || gpu.equals(exclusion.device()))
                .findFirst();
    }

    public boolean excludes(String device) {
        return exclusionOf(device, device).isPresent();
    }

    /** Whether runs may use the device although its finding is open. They then mark their steps as doubtful. */
    public boolean tolerates(Finding finding) {
        return finding.isOpen()
                && exclusionOf(finding.worker(), finding.device()).isEmpty();
    }

    /** Returns the finding that names the cause of a dispute. */
    public Optional<Finding> explanationOf(Dispute dispute) {
        return findings.stream()
                .filter(finding -> finding.proven() && dispute.devices().contains(finding.device()))
                .filter(finding -> finding.cleanMs() <= dispute.sinceMs()
                        && (finding.isOpen() || dispute.sinceMs() < finding.liftedMs()))
                .findFirst();
    }
}
