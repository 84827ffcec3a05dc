package org.steelworks.ops.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Map;
import org.steelworks.core.run.machine.AuditRecord;
import org.steelworks.core.run.machine.RunPlanSettings;

/** Makes the workers of real nodes wrong or slow from outside, through a preloaded library. */
public record FaultyDevices(Path folder) {
    public static FaultyDevices build(Path folder) throws IOException, InterruptedException {
        NativeTestLibrary.build("faulty-device", folder);
        return new FaultyDevices(folder);
    }

    /** The variables for a node. They keep the stand-in for a GPU, if this process has it. */
    public Map<String, String> environment() {
        return Map.of(
                "LD_PRELOAD",
                (System.getenv().getOrDefault("LD_PRELOAD", "") + " " + folder.resolve("faulty-device.so")).strip(),
                "FAULT_FOLDER",
                folder.toString());
    }

    public void set(String worker, double error, int millisPerProduct) throws IOException {
        Files.createDirectories(folder.resolve(worker).getParent());
        Files.move(
                Files.writeString(folder.resolve("next"), error + " " + 1000 * millisPerProduct),
                folder.resolve(worker),
                StandardCopyOption.ATOMIC_MOVE);
    }

    /** Makes a worker wrong after a clean audit, and waits until the run has repeated the wrong steps. */
    public void breakAndAwaitRepair(TrainedRun run, String worker) throws IOException {
        run.awaitAudits(audits -> audits.lastCleanStep() > 0);
        // A wrong Muon update rolls back to the comparison of replicas before it, which must not be the start.
        run.awaitStep(RunPlanSettings.WEIGHTS_DIGEST_EVERY + 2);
        long from = run.steps();
        set(worker, 0.01, 0);
        AuditRecord repaired = run.awaitAudits(audits -> !audits.superseded().isEmpty()
                && audits.lastCleanStep() > audits.superseded().get(0).to());
        assertThat(repaired.superseded())
                .singleElement()
                .matches(span -> span.worker().equals(worker) && span.from() > 1 && span.to() >= from);
        assertThat(repaired.disputed()).isEmpty();
        assertThat(repaired.unverified()).isEmpty();
    }
}
