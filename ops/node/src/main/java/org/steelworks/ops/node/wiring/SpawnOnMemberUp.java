package org.steelworks.ops.node.wiring;

import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.cluster.typed.Cluster;
import org.apache.pekko.cluster.typed.SelfUp;
import org.apache.pekko.cluster.typed.Subscribe;

/** Starts an actor as soon as its node is a member of the cluster. */
final class SpawnOnMemberUp {
    private SpawnOnMemberUp() {}

    static <T> Behavior<SelfUp> of(Behavior<T> behavior, String name, Props props) {
        return Behaviors.setup(context -> {
            Cluster.get(context.getSystem()).subscriptions().tell(Subscribe.create(context.getSelf(), SelfUp.class));
            return Behaviors.receive(SelfUp.class)
                    .onAnyMessage(up -> {
                        context.spawn(behavior, name, props);
                        return Behaviors.empty();
                    })
                    .build();
        });
    }
}
