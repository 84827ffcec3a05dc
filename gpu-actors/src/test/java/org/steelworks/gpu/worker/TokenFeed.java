package org.steelworks.gpu.worker;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.agrona.concurrent.SystemNanoClock;
import org.steelworks.core.aeron.AeronSettings;
import org.steelworks.core.aeron.ChunkSink;
import org.steelworks.core.aeron.DataPlane;
import org.steelworks.core.aeron.DataPlaneContext;
import org.steelworks.core.aeron.Endpoint;
import org.steelworks.core.aeron.LinkFaults;
import org.steelworks.core.aeron.PeerId;
import org.steelworks.core.aeron.SendListener;
import org.steelworks.core.frame.CreditFrame;
import org.steelworks.core.frame.FrameKey;
import org.steelworks.core.frame.FrameKind;
import org.steelworks.core.protocol.RunSetup;

/** A fake data feed. It responds to workers' flow-control credits with tokens determined by step, leaf and position. */
final class TokenFeed implements AutoCloseable {
    private record Request(FrameKey key, CreditFrame credit) {}

    private final RunSetup setup;
    private final ConcurrentLinkedQueue<Runnable> tasks = new ConcurrentLinkedQueue<>();
    private final List<Request> requests = new ArrayList<>();
    private final DataPlane plane;
    private final Thread thread;
    private List<PeerId> peers = List.of();
    private volatile boolean running = true;
    private volatile long lastAllowedStep;

    TokenFeed(AeronSettings settings, Path driver, Endpoint inbox, RunSetup setup) {
        this.setup = setup;
        this.plane = DataPlane.open(new DataPlaneContext(
                settings,
                driver,
                inbox,
                new CreditSink(),
                LinkFaults.NONE,
                SystemNanoClock.INSTANCE,
                settings.idleStrategy()));
        this.thread = new Thread(() -> run(settings), "test-feed");
        thread.start();
    }

    Endpoint endpoint() {
        return plane.endpoint();
    }

    /** Holds back the tokens of later steps. */
    void allowThrough(long step) {
        lastAllowedStep = step;
    }

    void serve(long runTag, long generation, List<PeerId> members, List<Endpoint> endpoints) {
        tasks.add(() -> {
            plane.accept(runTag, generation);
            requests.clear();
            Set<PeerId> connectedPeers = new HashSet<>(peers);
            for (int i = 0; i < members.size(); i++) {
                if (!connectedPeers.contains(members.get(i))) {
                    plane.connect(members.get(i), endpoints.get(i));
                }
            }
            peers = members;
        });
    }

    private void run(AeronSettings settings) {
        var idle = settings.idleStrategy();
        while (running) {
            for (Runnable task = tasks.poll(); task != null; task = tasks.poll()) {
                task.run();
            }
            int workCount = plane.doWork();
            List<Request> due = requests.stream()
                    .filter(request -> request.credit.firstStep() <= lastAllowedStep)
                    .toList();
            requests.removeAll(due);
            due.forEach(this::sendTokens);
            idle.idle(workCount);
        }
        plane.close();
    }

    private void sendTokens(Request request) {
        for (long step = request.credit.firstStep(); step < request.credit.endStep(); step++) {
            for (int leaf = request.credit.leaves().from();
                    leaf < request.credit.leaves().to();
                    leaf++) {
                int[] samples = TestSamples.of(setup, step, leaf);
                ByteBuffer tokens = ByteBuffer.allocateDirect(samples.length * Integer.BYTES)
                        .order(ByteOrder.LITTLE_ENDIAN);
                Arrays.stream(samples).forEach(tokens::putInt);
                FrameKey key =
                        FrameKey.block(request.key.runTag(), request.key.generation(), step, FrameKey.NONE, leaf);
                plane.send(peers.get(request.key.sender()), key, tokens, 0, tokens.capacity(), SendListener.NONE);
            }
        }
    }

    private final class CreditSink implements ChunkSink {
        @Override
        public ByteBuffer destination(FrameKey key, int totalLength) {
            return key.kind() == FrameKind.CREDIT ? ByteBuffer.allocate(totalLength) : null;
        }

        @Override
        public void onComplete(FrameKey key, ByteBuffer memory) {
            CreditFrame.decode(memory).ifPresent(credit -> requests.add(new Request(key, credit)));
        }
    }

    @Override
    public void close() throws InterruptedException {
        running = false;
        thread.join(10_000);
    }
}
