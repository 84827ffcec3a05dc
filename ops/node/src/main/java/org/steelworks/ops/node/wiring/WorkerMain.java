package org.steelworks.ops.node.wiring;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.apache.pekko.actor.Cancellable;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorRefResolver;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.steelworks.core.aeron.AeronSettings;
import org.steelworks.core.aeron.DataPlaneLost;
import org.steelworks.core.io.Daemons;
import org.steelworks.core.node.WorkerLink;
import org.steelworks.core.protocol.RunSetup;
import org.steelworks.core.protocol.WorkerProtocol;
import org.steelworks.core.reward.RewardFunction;
import org.steelworks.gpu.state.SnapshotSink;
import org.steelworks.gpu.state.StateSource;
import org.steelworks.gpu.tensor.DeviceFault;
import org.steelworks.gpu.worker.RestartNeeded;
import org.steelworks.gpu.worker.WorkerDependencies;
import org.steelworks.gpu.worker.WorkerEngine;
import org.steelworks.ops.node.process.ProcessLimits;
import org.steelworks.ops.node.process.WorkerProcess;
import org.steelworks.ops.run.finetune.CompletionScorer;
import org.steelworks.ops.run.replay.RunStateSource;
import sun.misc.Signal;
import sun.misc.SignalHandler;

/**
 * The entry point of a worker process. It runs the training engine, and a non-clustered actor system that communicates
 * with the slot's actor on the node. The process exits within a second when its standard input closes, which means that
 * the node is gone.
 */
public final class WorkerMain {
    private static final Logger LOG = LoggerFactory.getLogger(WorkerMain.class);
    private static final int FAILED = 70;
    private static final Duration REPORT_INTERVAL = Duration.ofSeconds(5);

    private WorkerMain() {}

    /** Started by a node's worker actor; see {@link WorkerOptions}. */
    public static void main(String[] arguments) {
        String limitsError = ProcessLimits.refusal();
        if (!limitsError.isEmpty()) {
            System.err.println(limitsError);
            System.exit(FAILED);
        }
        ignoreShutdownSignals();
        WorkerOptions options = WorkerOptions.parse(arguments);
        exitWhenStdinCloses();
        Config config = config();
        ActorSystem<WorkerProtocol.ToWorker> system = ActorSystem.create(
                Behaviors.setup(context -> control(options, config, context.getSelf(), context.getSystem())),
                "steel-worker",
                config);
        LOG.info(
                "worker {} runs as process {}",
                options.settings().worker(),
                ProcessHandle.current().pid());
        // The node stops a worker by closing its standard input, so termination of the actor system is a failure.
        var _ = system.getWhenTerminated().thenRun(() -> System.exit(FAILED));
    }

    /**
     * Ignores shutdown signals, because Ctrl-C and service managers signal all of a node's processes together. The node
     * first makes this worker save its state, and then closes its standard input. SIGKILL stops only this worker.
     */
    private static void ignoreShutdownSignals() {
        Signal.handle(new Signal("INT"), SignalHandler.SIG_IGN);
        Signal.handle(new Signal("HUP"), SignalHandler.SIG_IGN);
        Signal.handle(
                new Signal("TERM"),
                signal -> LOG.info("this worker stops when its node stops; SIGKILL stops only this worker"));
    }

    private static org.apache.pekko.actor.typed.Behavior<WorkerProtocol.ToWorker> control(
            WorkerOptions options, Config config, ActorRef<WorkerProtocol.ToWorker> self, ActorSystem<?> system) {
        AtomicReference<ActorRef<WorkerProtocol.FromWorker>> node =
                new AtomicReference<>(ActorRefResolver.get(system).resolveActorRef(options.nodeActor()));
        Consumer<Throwable> onFatalError = WorkerMain::fail;
        WorkerEngine engine = new WorkerEngine(
                options.settings(),
                AeronSettings.from(config),
                options.aeron(),
                new Dependencies(),
                report -> node.get().tell(report),
                onFatalError);
        WorkerProtocol.Up up =
                new WorkerProtocol.Up(self, ProcessHandle.current().pid());
        // Artery drops the first message without notice if the handshake is slow, as it is on an overloaded machine.
        Cancellable announcements = system.scheduler()
                .scheduleWithFixedDelay(
                        Duration.ZERO, REPORT_INTERVAL, () -> node.get().tell(up), system.executionContext());
        system.scheduler()
                .scheduleWithFixedDelay(
                        REPORT_INTERVAL, REPORT_INTERVAL, engine::reportCounters, system.executionContext());
        return Behaviors.receive(WorkerProtocol.ToWorker.class)
                .onMessage(WorkerProtocol.Reattach.class, reattach -> {
                    node.set(reattach.node());
                    reattach.node().tell(up);
                    return Behaviors.same();
                })
                .onAnyMessage(message -> {
                    announcements.cancel();
                    engine.onMessage(message);
                    return Behaviors.same();
                })
                .build();
    }

    static Config config() {
        Config base = ConfigFactory.load();
        Map<String, Object> values = new HashMap<>(WorkerLink.settings(base));
        values.put("pekko.actor.provider", "remote");
        // A worker is deliberately no cluster member. It talks only to its node.
        values.put("pekko.remote.warn-about-direct-use", "off");
        values.put("pekko.remote.artery.propagate-harmless-quarantine-events", "off");
        values.put("pekko.scheduler.tick-duration", "50 ms");
        values.put("pekko.loglevel", "WARNING");
        values.put("pekko.stdout-loglevel", "OFF");
        values.put("pekko.coordinated-shutdown.run-by-jvm-shutdown-hook", "off");
        values.put("pekko.jvm-exit-on-fatal-error", "on");
        return ConfigFactory.parseMap(values).withFallback(base);
    }

    /** Halts the process after an error that leaves the engine in an unknown state. The node restarts it. */
    private static void fail(Throwable cause) {
        if (cause instanceof RestartNeeded) {
            LOG.info("{}", cause.getMessage());
            Runtime.getRuntime().halt(WorkerProcess.EXIT_RESTART);
        }
        LOG.error("this worker ends", cause);
        DeviceFault.of(cause).ifPresent(fault -> {
            System.err.println(WorkerProcess.GPU_FAULT_LOG_PREFIX + fault.text());
            Runtime.getRuntime().halt(WorkerProcess.EXIT_GPU_FAULT);
        });
        Runtime.getRuntime().halt(cause instanceof DataPlaneLost ? WorkerProcess.EXIT_NODE_LOST : FAILED);
    }

    private static void exitWhenStdinCloses() {
        Daemons.start("steel-node-watch", () -> {
            try {
                while (System.in.read() >= 0) {
                    Thread.onSpinWait();
                }
            } catch (IOException e) {
                LOG.warn("standard input failed, so the worker assumes that its node has ended", e);
            }
            Runtime.getRuntime().halt(0);
        });
    }

    /** Supplies the engine's state source, reward function and checkpoint sink. */
    private static final class Dependencies implements WorkerDependencies {
        @Override
        public StateSource source(RunSetup setup) {
            return new RunStateSource(setup);
        }

        @Override
        public RewardFunction rewardFunction(RunSetup setup) {
            return CompletionScorer.of(setup);
        }

        @Override
        public SnapshotSink sink(RunSetup setup, String member) {
            return new CheckpointSink(setup, member);
        }
    }
}
