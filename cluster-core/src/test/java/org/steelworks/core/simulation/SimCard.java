package org.steelworks.core.simulation;

/**
 * A device. It stays the same device when it moves to another slot.
 *
 * @param name a GPU's UUID, or else the id of the slot's worker
 */
record SimCard(String name, boolean isGpu) {
    /** What the driver reports. Empty for a CPU. */
    String uuid() {
        return isGpu ? name : "";
    }
}
