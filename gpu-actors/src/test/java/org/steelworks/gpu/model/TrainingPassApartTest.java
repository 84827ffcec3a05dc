package org.steelworks.gpu.model;

import org.steelworks.gpu.tensor.Placement;

/** Runs the same tests with separate device memory, so that weights and gradients are copied section by section. */
class TrainingPassApartTest extends TrainingPassTest {
    @Override
    Placement placement() {
        return Placement.HOST_APART;
    }
}
