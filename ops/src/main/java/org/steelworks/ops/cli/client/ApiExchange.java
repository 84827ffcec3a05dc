package org.steelworks.ops.cli.client;

import java.io.BufferedOutputStream;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.HttpURLConnection;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.LongSupplier;
import org.steelworks.core.io.Daemons;
import org.steelworks.ops.cli.console.CommandFailure;
import org.steelworks.ops.remote.http.HttpConnections;

/**
 * Sends one request and receives its whole response. The socket is used on another thread, because it ignores
 * interrupts and has no write timeout.
 */
final class ApiExchange {
    /** The limit for the name lookup, the connection, a proxy's tunnel and the TLS handshake together. */
    private static final int CONNECT_SECONDS = 10;

    private static final int BUFFER_BYTES = 1 << 16;

    /** @param location the header of that name, or an empty string */
    @SuppressWarnings("ArrayRecordComponent")
    record Response(int status, String location, byte[] body) {}

    /** The request never connected, so it had no effect and is safe to repeat. */
    static final class UnsentException extends IOException {
        final IOException reason;

        UnsentException(IOException reason) {
            super(reason);
            this.reason = reason;
        }
    }

    private ApiExchange() {}

    /** Fails if no byte moves in either direction for the connection's read timeout. A GET sends no body. */
    static Response run(HttpURLConnection connection, CountingRequestBody body) throws IOException {
        if (!connection.getRequestMethod().equals("GET")) {
            HttpConnections.streamBody(connection, body.length());
        }
        try {
            await(connection, () -> 0, CONNECT_SECONDS, () -> {
                connection.connect();
                return connection;
            });
        } catch (IOException e) {
            throw new UnsentException(e);
        }
        ByteArrayOutputStream received = new ByteArrayOutputStream();
        return await(
                connection,
                () -> body.bytesSent() + received.size(),
                connection.getReadTimeout() / 1000,
                () -> transfer(connection, body, received));
    }

    private static Response transfer(HttpURLConnection connection, InputStream body, ByteArrayOutputStream received)
            throws IOException {
        if (connection.getDoOutput()) {
            try (OutputStream out = new BufferedOutputStream(connection.getOutputStream(), BUFFER_BYTES)) {
                body.transferTo(out);
            }
        }
        try (InputStream in = HttpConnections.body(connection)) {
            in.transferTo(received);
        }
        int status = connection.getResponseCode();
        if (status / 100 == 2 && received.size() < connection.getContentLengthLong()) {
            throw new EOFException("the connection was closed");
        }
        return new Response(
                status, Objects.requireNonNullElse(connection.getHeaderField("Location"), ""), received.toByteArray());
    }

    /** Runs the work, and closes the connection if it fails or if {@code progress} stops changing. */
    private static <T> T await(
            HttpURLConnection connection, LongSupplier progress, int idleLimitSeconds, Callable<T> work)
            throws IOException {
        FutureTask<T> task = new FutureTask<>(work);
        Daemons.start("steel-api", task);
        try {
            return awaitWithProgress(task, progress, idleLimitSeconds);
        } catch (ExecutionException | TimeoutException | InterruptedException e) {
            // Closing a TLS socket waits for a stalled write.
            Daemons.start("steel-api-close", connection::disconnect);
            if (e instanceof InterruptedException) {
                Thread.currentThread().interrupt();
                throw new CommandFailure(CommandFailure.INTERRUPTED, "interrupted while waiting for the cluster", e);
            }
            if (e instanceof TimeoutException) {
                throw new IOException("no answer within " + idleLimitSeconds + " s", e);
            }
            throw e.getCause() instanceof IOException failure ? failure : new IOException(e.getCause());
        }
    }

    private static <T> T awaitWithProgress(FutureTask<T> task, LongSupplier progress, int idleLimitSeconds)
            throws ExecutionException, InterruptedException, TimeoutException {
        long lastProgress = progress.getAsLong();
        for (long idleSeconds = 1; ; idleSeconds++) {
            try {
                return task.get(1, TimeUnit.SECONDS);
            } catch (TimeoutException e) {
                long currentProgress = progress.getAsLong();
                if (currentProgress != lastProgress) {
                    lastProgress = currentProgress;
                    idleSeconds = 0;
                } else if (idleSeconds >= idleLimitSeconds) {
                    throw e;
                }
            }
        }
    }
}
