package org.steelworks.core.schedule;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.steelworks.core.schedule.TestKinds.A100;
import static org.steelworks.core.schedule.TestKinds.H100;

import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.steelworks.core.device.DeviceKind;

class NeedsTest {
    private static final DeviceModel ANY_MODEL = new DeviceModel.Any();
    private static final Map<String, DeviceKind> FOLDERS = Map.of("/started", A100, "/parent", H100);

    private final Map<String, String> values = new HashMap<>(Map.of(
            "train.global_batch", "48",
            "train.micro_batch", "4",
            "train.accumulate", "2",
            "cluster.workers.max", "5",
            "cluster.device_model", "null",
            "cluster.other_machines", "refuse"));

    private Needs needs(boolean trains, String dir) {
        return Needs.of(trains, values, dir, folder -> FOLDERS.getOrDefault(folder, DeviceKind.ANY));
    }

    @Test
    void shouldLetARunUseOneWorkerForEachLeaf() {
        values.put("eval.device", "cuda");

        assertThat(needs(true, "/new")).isEqualTo(new Needs(true, 6, false, ANY_MODEL, false, DeviceKind.ANY));
        assertThat(needs(true, "/new").anyKind()).isEqualTo(DeviceKind.ANY);
    }

    @Test
    void shouldReadTheDeviceItsModelAndThePermissionToMove() {
        values.put("train.device", "cuda");
        values.put("cluster.device_model", "\"4090\"");
        values.put("cluster.other_machines", "chapter");

        assertThat(needs(true, "/new"))
                .isEqualTo(new Needs(true, 6, true, new DeviceModel.Named("4090"), true, DeviceKind.ANY));
        assertThat(needs(true, "/new").anyKind()).isEqualTo(DeviceKind.ANY_GPU);
    }

    @Test
    void shouldGiveAnEvaluationWorkersOnlyOnGpus() {
        assertThat(needs(false, "/new")).isEqualTo(new Needs(false, 0, false, ANY_MODEL, false, DeviceKind.ANY));

        values.put("eval.device", "cuda");
        assertThat(needs(false, "/new")).isEqualTo(new Needs(false, 5, true, ANY_MODEL, false, DeviceKind.ANY));
    }

    @Test
    void shouldExpectTheKindOfItsOwnFolderBeforeThatOfItsParent() {
        values.put("fork.run", "\"/parent\"");

        assertThat(needs(true, "/started").likelyKind()).isEqualTo(A100);
        assertThat(needs(true, "/new").likelyKind()).isEqualTo(H100);
    }

    @Test
    void shouldRefuseAnIncompleteRecipe() {
        values.remove("train.global_batch");

        assertThatThrownBy(() -> needs(true, "/new")).isInstanceOf(NumberFormatException.class);
    }
}
