package org.steelworks.gpu.worker;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.agrona.concurrent.SystemNanoClock;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.steelworks.core.aeron.AeronSettings;
import org.steelworks.core.aeron.ChunkSink;
import org.steelworks.core.aeron.DataPlane;
import org.steelworks.core.aeron.DataPlaneContext;
import org.steelworks.core.aeron.Endpoint;
import org.steelworks.core.aeron.LinkFaults;
import org.steelworks.core.aeron.RemoteItem;
import org.steelworks.core.frame.FrameKey;
import org.steelworks.core.frame.FrameRejection;
import org.steelworks.core.generation.GenerationPlan;
import org.steelworks.core.generation.Member;
import org.steelworks.core.generation.WorkerMemory;
import org.steelworks.core.id.RunId;
import org.steelworks.core.io.SystemMemory;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.progress.Activity;
import org.steelworks.core.progress.Progress;
import org.steelworks.core.protocol.RunSetup;
import org.steelworks.core.protocol.WorkerProtocol;
import org.steelworks.core.reason.Reason;
import org.steelworks.gpu.kernel.DeviceSettings;
import org.steelworks.gpu.kernel.DeviceThread;
import org.steelworks.gpu.kernel.KernelLibrary;
import org.steelworks.gpu.model.SteelDecoder;
import org.steelworks.gpu.plan.MemoryRule;
import org.steelworks.gpu.tensor.DeviceFault;
import org.steelworks.gpu.tensor.ExclusiveGpu;
import org.steelworks.gpu.tensor.Libtorch;
import org.steelworks.gpu.tensor.Placement;
import org.steelworks.gpu.train.RunDevice;

/**
 * The core of a worker process, without its actors: the device thread, the agent thread and the current run's engine. A
 * failure that leaves either thread in an unknown state ends the process, and its node restarts it.
 */
public final class WorkerEngine implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(WorkerEngine.class);
    private static final long TICK_NS = 5_000_000L;
    /**
     * The interval between offers to join the run, until the worker is in a generation. Offers can be lost, so they
     * continue at a longer interval afterwards.
     */
    private static final long OFFER_INTERVAL_NS = 300_000_000L;

    private static final long REOFFER_INTERVAL_NS = 2_000_000_000L;
    private static final int DEVICE_QUEUE = 1 << 14;

    private final WorkerSettings settings;
    private final WorkerDependencies dependencies;
    private final CoordinatorLink coordinator;
    private final Consumer<Throwable> onFatalError;
    private final DeviceThread device;
    private final AgentLoop loop;
    private final DataPlane dataPlane;
    /** Null until libtorch is loaded. Device thread only. */
    private KernelLibrary library;

    private StepEngine engine;
    private SnapshotWriter snapshots;
    /** The current run's resources, or null. */
    private Opened current;

    private RunId run;
    /** The run whose memory the device is allocating, or null. */
    private RunId openingRun;

    private long lastTickNs;
    private long lastOfferNs;

    /** Connects to the node's media driver. Also loads libtorch, unless the build depends on the first run's device. */
    public WorkerEngine(
            WorkerSettings settings,
            AeronSettings aeron,
            Path driverFolder,
            WorkerDependencies dependencies,
            CoordinatorLink coordinator,
            Consumer<Throwable> onFatalError) {
        this.settings = settings;
        this.dependencies = dependencies;
        this.coordinator = coordinator;
        this.onFatalError = onFatalError;
        this.device = DeviceThread.startWithoutLibtorch(DEVICE_QUEUE);
        if (!Libtorch.dependsOnDevice()) {
            device.call("load kernels", () -> kernels(Placement.HOST));
        }
        this.loop = new AgentLoop(aeron.idleStrategy(), onFatalError);
        this.dataPlane = DataPlane.openForWorker(new DataPlaneContext(
                aeron,
                driverFolder,
                settings.inbox(),
                new Inbox(),
                LinkFaults.NONE,
                SystemNanoClock.INSTANCE,
                aeron.idleStrategy()));
        loop.start(new Polling());
    }

    /** Handles a message from the coordinator. Thread-safe. */
    public void onMessage(WorkerProtocol.ToWorker message) {
        if (message instanceof WorkerProtocol.EnterRun enter) {
            loop.execute(() -> enterRun(enter.setup(), enter.member()));
        } else if (message instanceof WorkerProtocol.Stop stop) {
            executeIfCurrentRun(stop.run(), () -> engine.stop(stop.number()));
        } else if (message instanceof WorkerProtocol.Enter enter) {
            executeIfCurrentRun(enter.run(), () -> enter(enter.plan(), enter.endpoints(), enter.feed()));
        } else if (message instanceof WorkerProtocol.OpenLinks links) {
            executeIfCurrentRun(links.run(), () -> engine.openLinks(links.peers(), links.endpoints()));
        } else if (message instanceof WorkerProtocol.Recorded recorded) {
            executeIfCurrentRun(recorded.run(), () -> engine.onRecorded(recorded.step()));
        } else if (message instanceof WorkerProtocol.Save save) {
            executeIfCurrentRun(save.run(), () -> engine.machine().onSave(save.generation(), save.step()));
        } else if (message instanceof WorkerProtocol.ReplyAnswer answer) {
            executeIfCurrentRun(answer.session().run(), () -> engine.onReplies(answer));
        } else if (message instanceof WorkerProtocol.Leave leave) {
            loop.execute(() -> leave(leave.run()));
        }
    }

    /** Reports the counts of stale frames and open tensors once the device thread is free. Thread-safe. */
    public void reportCounters() {
        var _ = device.submit(
                        "count tensors",
                        () -> library == null ? 0 : library.memory().openTensors())
                .thenAccept(open -> coordinator.send(new WorkerProtocol.Counted(
                        ProcessHandle.current().pid(), dataPlane.counters().refused(FrameRejection.STALE), open)));
    }

    private void executeIfCurrentRun(RunId runId, Runnable action) {
        loop.execute(() -> {
            if (engine != null && runId.equals(run)) {
                action.run();
            }
        });
    }

    private void enter(GenerationPlan plan, List<Endpoint> endpoints, Endpoint feed) {
        engine.enter(plan, endpoints, feed, System.nanoTime());
    }

    private void leave(RunId runId) {
        if (runId.equals(openingRun)) {
            openingRun = null;
        }
        if (runId.equals(run)) {
            leaveRun();
        }
        // The device thread first finishes opening or closing the run.
        var _ = device.submit("look for a held GPU", ExclusiveGpu::isHeld).thenAccept(held -> {
            if (held) {
                loop.execute(this::releaseGpu);
            }
        });
    }

    /** An idle worker must not keep an evaluation or a command off an exclusive GPU. */
    private void releaseGpu() {
        if (engine == null && openingRun == null) {
            onFatalError.accept(new RestartNeeded("release its exclusive GPU"));
        }
    }

    private void enterRun(RunSetup setup, Member member) {
        if (engine != null && setup.run().equals(run)) {
            coordinator.send(engine.offer());
            return;
        }
        if (setup.run().equals(openingRun)) {
            coordinator.send(new WorkerProtocol.Opening(
                    member,
                    new Progress(
                            Activity.LOADING,
                            device.progress().completedUnits(),
                            device.progress().cpuNs(),
                            0)));
            return;
        }
        leaveRun();
        openingRun = setup.run();
        var _ = device.submit("open run " + openingRun, () -> open(setup))
                .whenComplete((opened, error) -> loop.execute(() -> opened(setup, member, opened, error)));
    }

    /**
     * A run's device, its peak FLOP/s and its need for host memory.
     *
     * @param updates null if updates run on the device thread
     */
    private record Opened(RunDevice runDevice, double peakFlops, WorkerMemory memory, UpdateThread updates) {
        /** Device thread only. */
        void close() {
            try (runDevice) {
                if (updates != null) {
                    updates.close();
                }
            }
        }
    }

    /** This worker cannot take part in a run. */
    private static final class Refusal extends IllegalStateException {
        private static final long serialVersionUID = 1L;

        private final transient Reason reason;

        Refusal(Reason reason) {
            super(reason.english());
            this.reason = reason;
        }
    }

    /** Returns the host kernels, loading the libtorch build that the placement needs. */
    private KernelLibrary kernels(Placement placement) {
        if (Libtorch.needsNewProcess(placement)) {
            throw new RestartNeeded("load libtorch for device " + placement.device());
        }
        if (library == null) {
            Libtorch.choose(placement);
            DeviceThread.loadLibtorch(settings.threads());
            library = KernelLibrary.open();
        }
        return library;
    }

    private Opened open(RunSetup setup) {
        KernelLibrary host = kernels(Placement.of(setup.train().device()));
        Reason refusal = MemoryRule.rejectionReason(
                ParameterTable.of(setup.model()),
                setup.train(),
                setup.sequenceLength(),
                setup.objective(),
                SteelDecoder.headChunkRows(
                        setup.model().vocabSize(), setup.train().device(), setup.arithmetic()),
                SystemMemory.limit());
        if (!refusal.isEmpty()) {
            throw new Refusal(refusal);
        }
        // free the previous run's gradients
        dataPlane.reclaimMemory();
        DeviceThread.setNumThreads(setup.threadsOn(settings.threads()));
        RunDevice runDevice = RunDevice.open(
                host,
                setup,
                new ProgressReportingSource(dependencies.source(setup)),
                dataPlane.memory(),
                dependencies.rewardFunction(setup));
        try {
            double peakFlops = runDevice.peakFlops();
            runDevice.reserve();
            return new Opened(
                    runDevice,
                    peakFlops,
                    MemoryRule.workerMemory(
                            runDevice.memory().table(),
                            setup.train(),
                            setup.sequenceLength(),
                            setup.objective(),
                            SteelDecoder.headChunkRows(
                                    setup.model().vocabSize(), setup.train().device(), setup.arithmetic()),
                            SystemMemory.limit(),
                            runDevice.initialFreeBytes()),
                    dependencies.overlapsUpdates(setup)
                            ? new UpdateThread(
                                    new DeviceSettings(host.threads(), DEVICE_QUEUE),
                                    setup,
                                    runDevice,
                                    dependencies::onFaultPoint)
                            : null);
        } catch (RuntimeException e) {
            runDevice.close();
            throw e;
        }
    }

    private void opened(RunSetup setup, Member member, Opened opened, Throwable error) {
        Optional<DeviceFault> fault = DeviceFault.of(error);
        if (error instanceof RestartNeeded || (fault.isPresent() && !fault.get().outOfMemory())) {
            onFatalError.accept(error);
            return;
        }
        boolean stillNeeded = setup.run().equals(openingRun) && engine == null;
        if (stillNeeded) {
            openingRun = null;
        } else if (error == null) {
            closeOnDevice(setup.run(), opened);
        }
        if (!stillNeeded) {
            return;
        }
        if (error != null) {
            LOG.error("run {} cannot be opened", setup.run(), error);
            coordinator.send(new WorkerProtocol.Refused(
                    setup.run(),
                    member,
                    error instanceof Refusal refusal
                            ? refusal.reason
                            : Reason.plain(fault.map(DeviceFault::advice).orElse(error.getMessage()))));
            return;
        }
        run = setup.run();
        current = opened;
        snapshots = new SnapshotWriter(
                opened.runDevice.pins(),
                dependencies.sink(setup, member.worker().toString()),
                loop::execute);
        engine = new StepEngine(
                setup,
                member,
                dataPlane,
                device,
                opened.updates,
                opened.runDevice,
                snapshots,
                loop::execute,
                coordinator,
                onFatalError,
                dependencies::onFaultPoint,
                opened.peakFlops,
                opened.memory);
        lastOfferNs = System.nanoTime();
        coordinator.send(engine.offer());
    }

    private void leaveRun() {
        if (engine == null) {
            return;
        }
        LOG.info("leaving run {}", run);
        engine.close();
        snapshots.close();
        closeOnDevice(run, current);
        engine = null;
        current = null;
        run = null;
    }

    private void closeOnDevice(RunId runId, Opened closing) {
        var _ = device.submit("close run " + runId, () -> {
            closing.close();
            return null;
        });
    }

    /** The agent thread's polling work. */
    private final class Polling implements AgentLoop.Poller {
        @Override
        public int doWork(long nowNs) {
            int workCount = dataPlane.doWork();
            if (engine != null && nowNs - lastTickNs >= TICK_NS) {
                lastTickNs = nowNs;
                engine.tick(nowNs);
                long intervalNs = engine.machine().generation() == 0 ? OFFER_INTERVAL_NS : REOFFER_INTERVAL_NS;
                if (nowNs - lastOfferNs >= intervalNs) {
                    lastOfferNs = nowNs;
                    coordinator.send(engine.offer());
                }
            }
            return workCount;
        }

        @Override
        public boolean hasPeers() {
            GenerationPlan plan = engine == null ? null : engine.machine().plan();
            return plan != null && plan.generation().members().size() > 1;
        }

        @Override
        public void close() {
            // leave the run first, because its computation may be waiting for weights that will never arrive
            try {
                leaveRun();
            } finally {
                dataPlane.close();
            }
        }
    }

    /** Routes received frames to the current run. */
    private final class Inbox implements ChunkSink {
        @Override
        public ByteBuffer destination(FrameKey key, int totalLength) {
            return engine == null ? null : engine.destination(key, totalLength);
        }

        @Override
        public boolean onRemote(FrameKey key, int totalLength, RemoteItem item) {
            return engine != null && engine.onRemote(key, totalLength, item, System.nanoTime());
        }

        @Override
        public void onComplete(FrameKey key, ByteBuffer memory) {
            if (engine != null) {
                engine.complete(key, memory, System.nanoTime());
            }
        }
    }

    public WorkerSettings settings() {
        return settings;
    }

    @Override
    public void close() {
        loop.close();
        device.close();
    }
}
