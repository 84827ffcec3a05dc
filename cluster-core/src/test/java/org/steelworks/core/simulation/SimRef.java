package org.steelworks.core.simulation;

import java.util.function.Consumer;
import org.apache.pekko.actor.ActorPath;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.RootActorPath;
import org.apache.pekko.actor.typed.ActorRef;

/** The address of a model. Its hash code depends only on its path, so that collections have the same order in every run. */
record SimRef<T>(ActorPath path, Consumer<T> receiver) implements ActorRef<T> {
    private static final long serialVersionUID = 1;

    static <T> SimRef<T> on(String host, String name, Consumer<T> receiver) {
        return new SimRef<>(new RootActorPath(new Address("pekko", "steel", host, 1), "/").child(name), receiver);
    }

    @Override
    public void tell(T message) {
        receiver.accept(message);
    }

    @Override
    public <U extends T> ActorRef<U> narrow() {
        return unsafeUpcast();
    }

    @Override
    @SuppressWarnings("unchecked")
    public <U> ActorRef<U> unsafeUpcast() {
        return (ActorRef<U>) this;
    }

    @Override
    public int compareTo(ActorRef<?> other) {
        return path.compareTo(other.path());
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof SimRef<?> ref && receiver.equals(ref.receiver);
    }

    @Override
    public int hashCode() {
        return path.name().hashCode();
    }
}
