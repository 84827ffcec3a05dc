package org.steelworks.gpu.model;

import org.steelworks.gpu.tensor.Placement;

/**
 * Runs {@link TrainingPassTest} with device memory separate from host memory, so that weights and gradients are copied
 * section by section.
 */
class TrainingPassSeparateMemoryTest extends TrainingPassTest {
    @Override
    Placement placement() {
        return Placement.HOST_APART;
    }
}
