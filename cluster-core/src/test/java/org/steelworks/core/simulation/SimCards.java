package org.steelworks.core.simulation;

/** Installs, moves and replaces GPUs. A slot's node is stopped for that, and keeps its folder. */
final class SimCards {
    private final SimWorld world;
    private int made;

    SimCards(SimWorld world) {
        this.world = world;
    }

    SimCard newGpu() {
        return new SimCard("GPU-" + made++, true);
    }

    void swap(SimSlot first, SimSlot second) {
        SimCard card = first.card();
        install(first, second.card());
        install(second, card);
        world.count(Situation.CARD_MOVED);
    }

    /** The old card leaves the cluster. */
    void replace(SimSlot slot) {
        install(slot, newGpu());
        world.count(Situation.CARD_REPLACED);
    }

    private void install(SimSlot slot, SimCard card) {
        world.note(() -> slot.id + " gets " + card.name());
        slot.restartWith(card);
    }

    /** Every second change concerns the {@link SimSharedDevice}, if that is in the cluster. Swaps are the most frequent. */
    void changeAny() {
        SimSlot slot = world.sharedDevice
                .slot()
                .filter(wrong -> world.random.nextBoolean())
                .orElseGet(this::anySlot);
        SimSlot other = anySlot();
        if (other.equals(slot)) {
            replace(slot);
        } else {
            swap(slot, other);
        }
    }

    private SimSlot anySlot() {
        return world.slots.get(world.random.nextInt(world.slots.size()));
    }
}
