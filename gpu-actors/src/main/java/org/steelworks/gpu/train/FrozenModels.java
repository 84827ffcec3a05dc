package org.steelworks.gpu.train;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Optional;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.protocol.RunSetup;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.core.tensor.BufferSource;
import org.steelworks.gpu.kernel.KernelLibrary;
import org.steelworks.gpu.model.DeviceVectors;
import org.steelworks.gpu.model.SteelDecoder;
import org.steelworks.gpu.state.StateSource;

/**
 * Owns the models that a run uses but does not train: its initial weights, as the reference model or the base of LoRA,
 * and its teacher. A run may have neither. Device thread only.
 */
final class FrozenModels implements AutoCloseable {
    /** A teacher has its own decoder, because its architecture may differ from the student's. */
    record Teacher(SteelDecoder decoder, ReferenceWeights frozen) {}

    private final Optional<ReferenceWeights> initial;
    private final Optional<Teacher> teacher;

    /** @param decoder the decoder of the trained model */
    FrozenModels(KernelLibrary compute, SteelDecoder decoder, RunSetup setup, BufferSource sharedMemory) {
        TrainSpec.Precision precision = setup.train().precision();
        this.initial = setup.needsInitialWeights()
                ? Optional.of(new ReferenceWeights(compute, decoder, precision, sharedMemory))
                : Optional.empty();
        this.teacher = setup.train().distill().map(distill -> {
            SteelDecoder own = new SteelDecoder(
                    compute,
                    ParameterTable.of(distill.teacher()),
                    precision,
                    setup.arithmetic(),
                    setup.sequenceLength());
            return new Teacher(own, new ReferenceWeights(compute, own, precision, sharedMemory));
        });
    }

    /** The initial weights of a run that needs them, after {@link #load}. */
    DeviceVectors initialWeights() {
        return initial.orElseThrow().weights();
    }

    Optional<Teacher> teacher() {
        return teacher;
    }

    /**
     * Loads the weights on the first call. They are not loaded with the initial state, because a joining worker receives
     * its state from peers.
     *
     * @param trained the trained weights. An adapter is attached to its base
     */
    void load(StateSource source, DeviceVectors trained) {
        if (initial.isPresent()) {
            try {
                initial.get().load(source);
                if (trained.isAdapter()) {
                    trained.attachToBase(initialWeights());
                }
            } catch (IOException e) {
                throw new UncheckedIOException("the run's initial model cannot be read: " + e.getMessage(), e);
            }
        }
        if (teacher.isPresent() && teacher.get().frozen().weights() == null) {
            try {
                teacher.get().frozen().load(source.teacherSource());
            } catch (IOException e) {
                throw new UncheckedIOException("the run's teacher cannot be read: " + e.getMessage(), e);
            }
        }
    }

    @Override
    public void close() {
        initial.ifPresent(ReferenceWeights::close);
        teacher.ifPresent(model -> {
            model.frozen().close();
            model.decoder().close();
        });
    }
}
