package org.steelworks.ops.node.status;

import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionException;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.steelworks.core.id.WorkerId;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.ops.admin.join.ClusterWatch;
import org.steelworks.ops.admin.join.EphemeralMachine;

/** Connects the registry to a {@link StatusBoard}, which is replaced with the node's actor system. */
record BoardWatch(Supplier<ActorRef<StatusBoard.Command>> board, Supplier<ActorSystem<?>> system)
        implements ClusterWatch {
    @Override
    public Optional<Attendance> attendance() {
        try {
            return attendance(new BoardSource(board.get(), system.get())
                    .snapshot()
                    .toCompletableFuture()
                    .join());
        } catch (CompletionException noAnswer) {
            return Optional.empty();
        }
    }

    private static Optional<Attendance> attendance(ClusterSnapshot snapshot) {
        if (snapshot.alerts().stream().anyMatch(alert -> alert.kind() == Alert.Kind.NO_SCHEDULER)) {
            return Optional.empty();
        }
        List<Reason> waits = snapshot.jobs().stream()
                .filter(job -> job.state().active() && job.trains())
                .map(RunFacts::waitReason)
                .filter(reason -> !reason.isEmpty())
                .toList();
        Set<String> awaited = waits.stream()
                .filter(reason -> reason.is(ReasonCode.AWAITS_HOLDERS))
                .flatMap(reason -> Stream.of(reason.arguments().get(1).english().split(", ")))
                .map(worker -> WorkerId.parse(worker).node())
                .collect(Collectors.toSet());
        return Optional.of(new Attendance(snapshot.members(), !waits.isEmpty(), awaited));
    }

    @Override
    public void show(List<EphemeralMachine> machines) {
        board.get().tell(new StatusBoard.EphemeralChanged(machines));
    }
}
