package org.steelworks.core.schedule;

import java.util.Map;
import java.util.function.Function;
import java.util.function.ToIntFunction;
import java.util.function.UnaryOperator;
import org.steelworks.core.device.DeviceKind;
import org.steelworks.core.spec.ClusterSpec;
import org.steelworks.core.spec.TrainSpec;

/**
 * What a recipe says about a job's workers.
 *
 * @param movesByItself whether {@code cluster.other_machines} allows a new chapter
 * @param likelyKind the kind of the run that the job forks or continues, or {@link DeviceKind#ANY}
 */
public record Needs(
        boolean trains,
        int usableWorkers,
        boolean gpu,
        DeviceModel model,
        boolean movesByItself,
        DeviceKind likelyKind) {
    /**
     * @param values the recipe's YAML text by key
     * @param kindOfFolder returns the kind of the run in a folder, or {@link DeviceKind#ANY}
     * @throws NumberFormatException if the recipe is incomplete
     */
    public static Needs of(
            boolean trains, Map<String, String> values, String dir, Function<String, DeviceKind> kindOfFolder) {
        UnaryOperator<String> text = key -> values.getOrDefault(key, "").replaceAll("^null$|^\"|\"$", "");
        ToIntFunction<String> number = key -> Integer.parseInt(text.apply(key));
        boolean gpu = text.apply(trains ? "train.device" : "eval.device").equals(TrainSpec.Device.CUDA.key());
        int usable = trains
                ? number.applyAsInt("train.global_batch")
                        / (number.applyAsInt("train.micro_batch") * number.applyAsInt("train.accumulate"))
                : gpu ? number.applyAsInt("cluster.workers.max") : 0;
        DeviceKind likely = kindOfFolder.apply(dir);
        return new Needs(
                trains,
                usable,
                gpu,
                DeviceModel.of(text.apply(DeviceModel.KEY)),
                text.apply("cluster.other_machines").equals(ClusterSpec.FingerprintMismatchPolicy.CHAPTER.key()),
                likely.equals(DeviceKind.ANY) ? kindOfFolder.apply(text.apply("fork.run")) : likely);
    }

    /** The kind that includes every slot with the recipe's device. */
    public DeviceKind anyKind() {
        return gpu ? DeviceKind.ANY_GPU : DeviceKind.ANY;
    }
}
