package org.steelworks.ops.run.episode;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.EOFException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.ToIntFunction;
import javax.net.ServerSocketFactory;
import javax.net.ssl.SSLServerSocketFactory;

/** An OpenEnv server on loopback, with {@link ScriptedGame}s, delays, faults and counters. Thread-safe. */
public final class LoopbackEnvironment implements AutoCloseable {
    /** What happens instead of a reply. */
    public enum Fault {
        NONE,
        /** The connection ends without a close frame. */
        DISCONNECT,
        EXECUTION_ERROR,
        /** The session never answers again. */
        SILENCE,
        BINARY
    }

    private final String schema;
    private final Supplier<ScriptedGame> games;
    private final ServerSocketFactory listeners;
    private final int port;
    private final Set<Socket> connections = ConcurrentHashMap.newKeySet();
    private final Set<WebSocketPeer> sessions = ConcurrentHashMap.newKeySet();
    private final Queue<Map<String, String>> requests = new ConcurrentLinkedQueue<>();
    private final Queue<JsonNode> messages = new ConcurrentLinkedQueue<>();
    private final AtomicInteger contacts = new AtomicInteger();
    private final AtomicInteger refusals = new AtomicInteger();
    private final AtomicInteger pings = new AtomicInteger();
    private final AtomicInteger pongs = new AtomicInteger();
    private volatile ServerSocket listener;

    @SuppressWarnings("NullAway.Init") // It starts with the listener.
    private volatile Thread acceptor;

    private volatile int capacity = Integer.MAX_VALUE;
    private volatile Duration longestDelay = Duration.ZERO;
    private volatile Function<JsonNode, Fault> faults = message -> Fault.NONE;
    private volatile ToIntFunction<String> statuses = path -> 0;

    /** @param schema the JSON schema of actions */
    public LoopbackEnvironment(String schema, Supplier<ScriptedGame> games) {
        this(schema, games, ServerSocketFactory.getDefault());
    }

    LoopbackEnvironment(String schema, Supplier<ScriptedGame> games, ServerSocketFactory listeners) {
        this.schema = schema;
        this.games = games;
        this.listeners = listeners;
        this.listener = listen(0);
        this.port = listener.getLocalPort();
    }

    /** A deterministic {@link ScriptedGame.Text}. */
    public static LoopbackEnvironment textGame() {
        return new LoopbackEnvironment(ScriptedGame.MESSAGE_SCHEMA, () -> new ScriptedGame.Text(() -> 0));
    }

    /** A {@link ScriptedGame.Text} whose replies and rewards do not repeat. */
    public static LoopbackEnvironment randomTextGame() {
        return new LoopbackEnvironment(
                ScriptedGame.MESSAGE_SCHEMA, () -> new ScriptedGame.Text(LoopbackEnvironment::noise));
    }

    /** A deterministic {@link ScriptedGame.Tools}. */
    public static LoopbackEnvironment tools() {
        return new LoopbackEnvironment(ScriptedGame.TOOL_SCHEMA, () -> new ScriptedGame.Tools(() -> 0));
    }

    /** A {@link ScriptedGame.Tools} whose replies and rewards do not repeat. */
    public static LoopbackEnvironment randomTools() {
        return new LoopbackEnvironment(
                ScriptedGame.TOOL_SCHEMA, () -> new ScriptedGame.Tools(LoopbackEnvironment::noise));
    }

    private static int noise() {
        return ThreadLocalRandom.current().nextInt(10);
    }

    public String url() {
        return (listeners instanceof SSLServerSocketFactory ? "https" : "http") + "://127.0.0.1:" + port;
    }

    /** Sets {@code max_concurrent_envs}. There is no limit by default. */
    public void setCapacity(int sessionCount) {
        capacity = sessionCount;
    }

    /** Delays each reply by a random time. */
    public void setDelay(Duration longest) {
        longestDelay = longest;
    }

    /** @param faultOfMessage gets each of a client's messages before the game does, and may block to hold it back */
    public void setFaults(Function<JsonNode, Fault> faultOfMessage) {
        faults = faultOfMessage;
    }

    /** Lets the next {@code count} moves or calls fail. */
    public void failActions(Fault fault, int count) {
        AtomicInteger left = new AtomicInteger(count);
        setFaults(message -> isAction(message) && left.getAndDecrement() > 0 ? fault : Fault.NONE);
    }

    /** @param statusOfPath the HTTP status with which to refuse a request, or 0 to serve it */
    public void setStatuses(ToIntFunction<String> statusOfPath) {
        statuses = statusOfPath;
    }

    /** The number of TCP connections so far. */
    public int contacts() {
        return contacts.get();
    }

    /** The number of moves and calls so far. */
    public int actions() {
        return (int) messages.stream().filter(LoopbackEnvironment::isAction).count();
    }

    /** The number of connections that found the server full. */
    public int refusals() {
        return refusals.get();
    }

    public int openSessions() {
        return sessions.size();
    }

    /** All messages of clients, in the order of their arrival. */
    public List<JsonNode> messages() {
        return List.copyOf(messages);
    }

    /** See {@link WebSocketPeer#readRequest}. */
    List<Map<String, String>> requests() {
        return List.copyOf(requests);
    }

    int pings() {
        return pings.get();
    }

    int pongs() {
        return pongs.get();
    }

    void pingAll() {
        try {
            for (WebSocketPeer peer : sessions) {
                peer.send(WebSocketPeer.PING, new byte[0]);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    public static boolean isAction(JsonNode message) {
        return message.path("type").asText().equals("step")
                && !message.at("/data/type").asText().equals("list_tools");
    }

    /** Drops all connections, and refuses new ones. */
    public void stop() {
        try {
            listener.close();
            // The port stays bound until the thread has left accept().
            acceptor.join();
            for (Socket connection : connections) {
                connection.close();
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Listens on the same port again. */
    public void restart() {
        stop();
        listener = listen(port);
    }

    @Override
    public void close() {
        stop();
    }

    private ServerSocket listen(int wanted) {
        try {
            ServerSocket socket = listeners.createServerSocket();
            socket.setReuseAddress(true);
            socket.bind(new InetSocketAddress("127.0.0.1", wanted), 512);
            acceptor = inBackground(() -> {
                while (true) {
                    Socket connection = socket.accept();
                    contacts.incrementAndGet();
                    connections.add(connection);
                    inBackground(() -> {
                        try (connection) {
                            if (!socket.isClosed()) {
                                serve(connection);
                            }
                        } finally {
                            connections.remove(connection);
                        }
                    });
                }
            });
            return socket;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private interface Task {
        void run() throws IOException, InterruptedException;
    }

    private static Thread inBackground(Task task) {
        Thread thread = new Thread(
                () -> {
                    try {
                        task.run();
                    } catch (IOException | InterruptedException ended) {
                        // One side has closed the connection.
                    }
                },
                "loopback-environment");
        thread.setDaemon(true);
        thread.start();
        return thread;
    }

    private void serve(Socket connection) throws IOException, InterruptedException {
        WebSocketPeer peer = new WebSocketPeer(
                connection, opcode -> (opcode == WebSocketPeer.PING ? pings : pongs).incrementAndGet());
        Map<String, String> request = peer.readRequest();
        requests.add(request);
        String path = request.getOrDefault(":path", "").replaceFirst("\\?.*", "");
        int status = statuses.applyAsInt(path);
        if (status != 0) {
            peer.respond(status, "Location: " + url() + "/moved" + path + "\r\n", "");
        } else if (path.endsWith("/schema")) {
            peer.respond(200, "", "{\"action\": " + schema + "}");
        } else {
            peer.accept(request.getOrDefault("sec-websocket-key", ""));
            if (!admit(peer)) {
                refusals.incrementAndGet();
                peer.sendText("{\"type\": \"error\", \"data\": {\"code\": \"CAPACITY_REACHED\", \"max_sessions\": "
                        + capacity + "}}");
            } else {
                try {
                    play(peer, games.get());
                } finally {
                    sessions.remove(peer);
                }
            }
            peer.close();
        }
    }

    private synchronized boolean admit(WebSocketPeer peer) {
        return sessions.size() < capacity && sessions.add(peer);
    }

    private void play(WebSocketPeer peer, ScriptedGame game) throws IOException, InterruptedException {
        while (true) {
            JsonNode message = ScriptedGame.json(peer.readText());
            messages.add(message);
            String type = message.path("type").asText();
            if (type.equals("close")) {
                return;
            }
            TimeUnit.NANOSECONDS.sleep(ThreadLocalRandom.current().nextLong(longestDelay.toNanos() + 1));
            switch (faults.apply(message)) {
                case DISCONNECT -> throw new EOFException();
                case SILENCE -> peer.discardInput();
                case BINARY -> peer.send(WebSocketPeer.BINARY, new byte[1]);
                case EXECUTION_ERROR -> peer.sendText(ScriptedGame.error("EXECUTION_ERROR", "the game crashed"));
                case NONE ->
                    peer.sendText(
                            switch (type) {
                                case "reset" -> game.reset(message.path("data"));
                                case "step" -> game.step(message.path("data"));
                                default -> "{\"type\": \"state\", \"data\": {}}";
                            });
            }
        }
    }
}
