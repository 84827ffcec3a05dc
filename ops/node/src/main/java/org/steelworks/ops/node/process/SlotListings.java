package org.steelworks.ops.node.process;

import java.util.HashSet;
import java.util.Set;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.receptionist.Receptionist;
import org.apache.pekko.actor.typed.receptionist.ServiceKey;
import org.steelworks.core.protocol.SlotProtocol;

/**
 * Tracks the keys under which the receptionist lists one slot. A cluster's receptionist stops for good if it is asked to
 * remove an actor that it does not list, and its node then finds no worker and no scheduler.
 */
final class SlotListings {
    private final ActorRef<Receptionist.Command> receptionist;
    private final ActorRef<SlotProtocol.ToSlot> slot;
    private final Set<ServiceKey<SlotProtocol.ToSlot>> keys = new HashSet<>();

    SlotListings(ActorRef<Receptionist.Command> receptionist, ActorRef<SlotProtocol.ToSlot> slot) {
        this.receptionist = receptionist;
        this.slot = slot;
    }

    void add(ServiceKey<SlotProtocol.ToSlot> key) {
        keys.add(key);
        receptionist.tell(Receptionist.register(key, slot));
    }

    void remove(ServiceKey<SlotProtocol.ToSlot> key) {
        if (keys.remove(key)) {
            receptionist.tell(Receptionist.deregister(key, slot));
        }
    }
}
