package org.steelworks.ops.cli.trust;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.ops.cli.FaultyDevices;
import org.steelworks.ops.cli.LabRun;
import org.steelworks.ops.cli.TrainedRun;

@Tag("long")
@Tag("needs-root")
@Tag("needs-compiler")
@Timeout(1200)
class AuditLabSystemTest {
    @Test
    void shouldRepairAMuonRunWithBf16SumsOnThreeMachines(@TempDir Path dir) throws Exception {
        FaultyDevices devices = FaultyDevices.build(dir.resolve("devices"));
        try (LabRun lab = new LabRun(dir.resolve("lab"), devices.environment())) {
            Path recipe = lab.startMachinesAndWriteRecipe(3);
            Files.writeString(
                    recipe,
                    Files.readString(recipe)
                            .replace(
                                    "precision: fp32",
                                    "precision: fp32\n  reduce_dtype: bf16\n  optimizer: {name: muon}")
                            .replace("{workers: {min: 1,", "{audit_every: 25, replicas: 2, workers: {min: 3,"));
            TrainedRun run = lab.submit(recipe);

            devices.breakAndAwaitRepair(run, "machine-2/w0");

            assertThat(lab.steel("status").out()).containsPattern("machine-2/w0 .*excluded");
            lab.steel("stop", run.dir().getFileName());
            Awaitility.await().atMost(LabRun.TIMEOUT).until(run::stopped);
            run.assertHealthy(recipe, dir.resolve("healthy"));
        }
    }
}
