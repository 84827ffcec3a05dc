package org.steelworks.gpu.train;

import java.util.Arrays;
import java.util.Map;
import java.util.stream.LongStream;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.protocol.RunSetup;
import org.steelworks.core.tensor.HostTensor;
import org.steelworks.gpu.fixture.OnDevice;
import org.steelworks.gpu.fixture.TinyModels;
import org.steelworks.gpu.kernel.KernelLibrary;
import org.steelworks.gpu.model.DeviceVectors;
import org.steelworks.gpu.model.GradientTarget;
import org.steelworks.gpu.model.MicroBatchLoss;
import org.steelworks.gpu.model.SectionListener;
import org.steelworks.gpu.model.SteelDecoder;
import org.steelworks.gpu.objective.ObjectiveMetrics;
import org.steelworks.gpu.tensor.FlatVectors;

/** A student and a teacher whose weights follow from their names. Device thread only. */
final class Distillation implements AutoCloseable {
    /** A micro-batch's summed loss, its metrics, and the gradients of that sum by parameter name. */
    record Result(MicroBatchLoss loss, Map<String, Double> metrics, Map<String, HostTensor> gradients) {}

    private final RunSetup setup;
    private final SteelDecoder student;
    private final SteelDecoder teacher;
    private final DeviceVectors base;
    private final DeviceVectors weights;
    private final DeviceVectors teacherWeights;
    private final DistillWork work;

    Distillation(KernelLibrary library, RunSetup setup) {
        this.setup = setup;
        ParameterTable table = ParameterTable.of(setup.model());
        ParameterTable teacherTable =
                ParameterTable.of(setup.train().distill().orElseThrow().teacher());
        this.student = new SteelDecoder(library, table, setup.train().precision());
        this.teacher = new SteelDecoder(library, teacherTable, setup.train().precision());
        this.base = student.bind(TinyModels.weightsSeededByName(table.base()));
        this.weights = student.bind(TinyModels.weightsSeededByName(table));
        if (weights.isAdapter()) {
            weights.attachToBase(base);
        }
        this.teacherWeights = teacher.bind(TinyModels.weightsSeededByName(teacherTable));
        this.work = new DistillWork(student, setup, teacher, () -> teacherWeights, new Rollouts(student, setup, 1));
    }

    /** @param scale multiplies the gradients */
    Result train(long firstSample, int[] samples, double scale) {
        FlatVectors gradient = FlatVectors.zeros(student.table());
        try (DeviceVectors deviceGradient = student.bind(gradient)) {
            MicroBatchLoss loss = work.run(
                    LongStream.range(firstSample, firstSample + samples.length / setup.sampleLength())
                            .toArray(),
                    samples,
                    weights,
                    new GradientTarget(deviceGradient, false, scale),
                    SectionListener.NONE,
                    () -> false);
            OnDevice.store(deviceGradient, gradient);
            return new Result(
                    loss,
                    ObjectiveMetrics.of(
                            setup.traits(),
                            Arrays.stream(loss.metricSums()).boxed().toList()),
                    gradient.tensors());
        }
    }

    double greedyDivergence(int[] samples) {
        return work.greedyDivergence(samples, weights, () -> false).value();
    }

    @Override
    public void close() {
        work.rollouts().close();
        teacherWeights.close();
        weights.close();
        base.close();
        teacher.close();
        student.close();
    }
}
