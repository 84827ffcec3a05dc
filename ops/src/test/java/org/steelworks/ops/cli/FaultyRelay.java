package org.steelworks.ops.cli;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/** A TCP relay to a test's server. It closes a connection, or changes one byte, at a given byte of the server's output. */
public final class FaultyRelay implements AutoCloseable {
    public enum Fault {
        CUT,
        FLIP
    }

    private final ServerSocket listener = new ServerSocket(0, 8, InetAddress.getLoopbackAddress());
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final AtomicLong relayed = new AtomicLong();
    private final AtomicInteger faults;
    private final Fault fault;
    private final long at;
    private final Callable<?> meanwhile;

    /**
     * @param times how many connections get the fault
     * @param meanwhile runs at each fault
     */
    public FaultyRelay(String server, Fault fault, long at, int times, Callable<?> meanwhile) throws IOException {
        this.fault = fault;
        this.at = at;
        this.faults = new AtomicInteger(times);
        this.meanwhile = meanwhile;
        var unused = threads.submit(() -> {
            while (true) {
                Socket client = listener.accept();
                var unusedRelay = threads.submit(() -> relay(client, URI.create(server)));
            }
        });
    }

    private Void relay(Socket client, URI target) throws Exception {
        try (client;
                Socket server = new Socket(target.getHost(), target.getPort())) {
            var unused = threads.submit(() -> client.getInputStream().transferTo(server.getOutputStream()));
            InputStream in = server.getInputStream();
            OutputStream out = client.getOutputStream();
            byte[] piece = new byte[8192];
            long sent = 0;
            for (int count = in.read(piece); count >= 0; sent += count, count = in.read(piece)) {
                if (sent <= at && at < sent + count && faults.getAndDecrement() > 0) {
                    meanwhile.call();
                    if (fault == Fault.CUT) {
                        return null;
                    }
                    piece[(int) (at - sent)] ^= 1;
                }
                out.write(piece, 0, count);
                relayed.addAndGet(count);
            }
            return null;
        }
    }

    public String url() {
        return "http://127.0.0.1:" + listener.getLocalPort();
    }

    /** Bytes sent to clients. */
    public long relayed() {
        return relayed.get();
    }

    @Override
    public void close() throws IOException {
        listener.close();
        threads.shutdownNow();
    }
}
