package org.steelworks.ops.jobs.eval;

import java.io.IOException;
import java.nio.file.Path;
import java.util.BitSet;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.eventstream.EventStream;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.Receive;
import org.apache.pekko.actor.typed.receptionist.Receptionist;
import org.steelworks.core.id.RunId;
import org.steelworks.core.id.WorkerId;
import org.steelworks.core.io.Futures;
import org.steelworks.ops.jobs.eval.EvalProtocol.Ended;
import org.steelworks.ops.jobs.eval.EvalProtocol.Order;
import org.steelworks.ops.jobs.eval.EvalProtocol.Why;
import org.steelworks.ops.transfer.copy.RunCopies;

/**
 * Runs evaluation processes on a node with the role {@code gpu}, at most one per worker slot, and kills them when it
 * stops. Starting a process blocks briefly, so spawn this actor on the blocking dispatcher.
 */
public final class EvalHost extends AbstractBehavior<EvalHost.Command> {
    public sealed interface Command {}

    /** Published on the node's event stream: whether the worker of a slot serves a run. */
    public record SlotUse(int slot, boolean trains) implements Command {}

    private record Asked(Order order) implements Command {}

    private record Said(String process, String line) implements Command {}

    private record Over(String process, int slot, String how) implements Command {}

    private record Copied(String process, int slot, String recipe, Throwable failure) implements Command {}

    private record AskerGone(String process) implements Command {}

    /** The state of a requested process, kept until its requester terminates. */
    private static final class Held {
        private final ActorRef<EvalProtocol.Report> asker;
        private final Map<Long, String> answers = new TreeMap<>();
        /** Null while its model is being copied. */
        private EvalProcess process;

        private Order order;
        private String about = "";
        private String failure = "";
        private Ended end;

        Held(Order first) {
            this.asker = first.replyTo();
            this.order = first;
        }

        void kill() {
            if (process != null) {
                process.kill();
            }
        }
    }

    private final int most;
    private final Path log;
    private final RunCopies copies;
    /** The copied model that each slot uses. */
    private final Map<Integer, RunId> copied = new HashMap<>();

    private final Map<String, Held> held = new HashMap<>();
    /** Slots whose process has not exited yet. This includes killed processes, which still hold memory. */
    private final BitSet alive = new BitSet();
    /** Slots whose GPU a training run uses. A reference pass does not use them. */
    private final BitSet training = new BitSet();

    /**
     * Creates the host.
     *
     * @param most the maximum number of concurrent processes
     * @param node the node's data folder
     */
    public static Behavior<Command> create(int most, Path node) {
        return Behaviors.setup(context -> new EvalHost(context, most, node));
    }

    private EvalHost(ActorContext<Command> context, int most, Path node) throws IOException {
        super(context);
        this.copies = new RunCopies(context.getSystem(), node.resolve("reference-copies"), false);
        this.most = most;
        this.log = node.resolve("logs").resolve("evaluation.log");
        context.getSystem()
                .eventStream()
                .tell(new EventStream.Subscribe<>(
                        SlotUse.class, context.getSelf().narrow()));
        context.getSystem()
                .receptionist()
                .tell(Receptionist.register(EvalProtocol.KEY, context.messageAdapter(Order.class, Asked::new)));
    }

    @Override
    public Receive<Command> createReceive() {
        return newReceiveBuilder()
                .onMessage(Asked.class, this::onAsked)
                .onMessage(Said.class, this::onSaid)
                .onMessage(Copied.class, this::onCopied)
                .onMessage(SlotUse.class, use -> {
                    training.set(use.slot(), use.trains());
                    return this;
                })
                .onMessage(Over.class, this::onOver)
                .onMessage(AskerGone.class, this::onAskerGone)
                .onSignal(PostStop.class, this::onPostStop)
                .build();
    }

    private Behavior<Command> onAsked(Asked asked) {
        Order order = asked.order();
        Held known = held.get(order.process());
        if (known == null) {
            begin(order);
        } else if (known.end != null) {
            known.asker.tell(known.end);
        } else if (order.task().isEmpty()) {
            if (!known.about.isEmpty()) {
                known.asker.tell(new EvalProtocol.Ready(order.process(), known.about));
            }
        } else if (order.task().equals(known.order.task()) && order.to() == known.order.to()) {
            known.answers.forEach((sample, line) -> {
                if (sample >= order.from()) {
                    known.asker.tell(new EvalProtocol.Answered(order.process(), sample, line));
                }
            });
        } else {
            known.order = order;
            known.answers.clear();
            known.process.say(EvalMain.line(new EvalMain.Ask(order.task(), order.from(), order.to())));
        }
        return this;
    }

    private void begin(Order order) {
        String name = order.process();
        if (order.recipe().isEmpty()) {
            order.replyTo().tell(new Ended(name, Why.LOST, "its node restarted"));
            return;
        }
        Optional<ReferenceWork> reference;
        try {
            reference = ReferenceWork.read(order.recipe());
        } catch (IOException e) {
            order.replyTo().tell(new Ended(name, Why.UNFIT, "its order cannot be read: " + e.getMessage()));
            return;
        }
        int slot = alive.nextClearBit(0);
        while (reference.isPresent() && training.get(slot)) {
            slot = alive.nextClearBit(slot + 1);
        }
        if (slot >= most) {
            order.replyTo().tell(new Ended(name, Why.BUSY, "the node has " + most + " evaluation processes already"));
            return;
        }
        alive.set(slot);
        held.put(name, new Held(order));
        getContext().watchWith(order.replyTo(), new AskerGone(name));
        if (reference.isEmpty() || order.replyTo().path().address().hasLocalScope()) {
            start(name, slot, order.recipe());
        } else {
            copyModel(name, slot, reference.get());
        }
    }

    private void copyModel(String name, int slot, ReferenceWork work) {
        RunId source = new RunId(work.source());
        copied.put(slot, source);
        copies.enters(source, user(slot));
        getContext()
                .pipeToSelf(
                        copies.fetchModel(source)
                                .thenApply(copy -> work.withModel(copy).write()),
                        (recipe, failure) -> new Copied(name, slot, recipe, failure));
    }

    private static WorkerId user(int slot) {
        return new WorkerId("scorer", slot);
    }

    private Behavior<Command> onCopied(Copied copy) {
        if (copy.failure() != null) {
            return onOver(new Over(
                    copy.process(),
                    copy.slot(),
                    "the reference model cannot be copied to its node: "
                            + Futures.message(Futures.cause(copy.failure()))));
        }
        if (held.containsKey(copy.process())) {
            start(copy.process(), copy.slot(), copy.recipe());
        } else {
            free(copy.slot());
        }
        return this;
    }

    private void start(String name, int slot, String recipe) {
        Held next = held.get(name);
        ActorRef<Command> self = getContext().getSelf();
        try {
            next.process = EvalProcess.start(
                    new EvalMain.Begin(recipe, log.getParent().toString(), 0),
                    slot,
                    next.order.confined(),
                    log,
                    line -> self.tell(new Said(name, line)),
                    how -> self.tell(new Over(name, slot, how)));
        } catch (IOException e) {
            next.failure = "its process cannot be started: " + e.getMessage();
            self.tell(new Over(name, slot, next.failure));
        }
    }

    private void free(int slot) {
        alive.clear(slot);
        RunId source = copied.remove(slot);
        if (source != null) {
            copies.leaves(source, user(slot));
        }
    }

    private Behavior<Command> onSaid(Said said) {
        Held of = held.get(said.process());
        if (of == null) {
            return this;
        }
        String line = said.line();
        if (line.startsWith(EvalMain.ABOUT)) {
            of.about = line.substring(EvalMain.ABOUT.length());
            of.asker.tell(new EvalProtocol.Ready(said.process(), of.about));
        } else if (line.startsWith(EvalMain.FAILURE)) {
            of.failure = line.substring(EvalMain.FAILURE.length());
        } else if (line.startsWith(EvalMain.SAMPLE)) {
            int number = EvalMain.SAMPLE.length();
            int text = line.indexOf(' ', number);
            long sample = Long.parseLong(line.substring(number, text));
            of.answers.put(sample, line.substring(text + 1));
            of.asker.tell(new EvalProtocol.Answered(said.process(), sample, of.answers.get(sample)));
        }
        return this;
    }

    private Behavior<Command> onOver(Over over) {
        free(over.slot());
        Held of = held.get(over.process());
        if (of != null) {
            of.end = of.failure.isEmpty()
                    ? new Ended(over.process(), Why.LOST, over.how())
                    : new Ended(over.process(), Why.UNFIT, of.failure);
            of.answers.clear();
            of.asker.tell(of.end);
        }
        return this;
    }

    private Behavior<Command> onAskerGone(AskerGone gone) {
        held.remove(gone.process()).kill();
        return this;
    }

    private Behavior<Command> onPostStop(PostStop signal) {
        held.values().forEach(Held::kill);
        return this;
    }
}
