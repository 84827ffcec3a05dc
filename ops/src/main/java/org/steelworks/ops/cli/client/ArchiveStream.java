package org.steelworks.ops.cli.client;

import static org.steelworks.core.json.Mappers.JSON;

import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintWriter;
import java.net.HttpURLConnection;
import java.net.URLDecoder;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.steelworks.core.digest.Digest128;
import org.steelworks.ops.cli.console.CommandFailure;
import org.steelworks.ops.node.http.DownloadRoute;
import org.steelworks.ops.remote.http.HttpConnections;
import org.steelworks.ops.transfer.download.DownloadProtocol;

/**
 * Streams a job's archive from the cluster. It returns only blocks whose checksum matches, and resumes after a lost
 * connection or a corrupt block.
 */
final class ArchiveStream extends InputStream {
    private static final int CHECKSUM_BYTES = 2 * Digest128.BYTES;
    private static final int MAX_CHECKSUM_FAILURES = 3;

    /** The cluster no longer has the version that was being received. */
    static final class VersionChangedException extends IOException {
        VersionChangedException(String reason) {
            super(reason);
        }
    }

    private final Function<String, HttpURLConnection> openConnection;
    private final PrintWriter err;
    private final OutageRetry outage;
    private final List<String> notes = new ArrayList<>();
    private final byte[] buffer = new byte[DownloadProtocol.BLOCK_BYTES + CHECKSUM_BYTES];
    private final ByteBuffer block = ByteBuffer.wrap(buffer).limit(0);
    private HttpURLConnection connection;
    private String lastWaitReason = "";
    private String version;
    private boolean followsForm;
    private long size;
    private long received;

    /** @param openConnection sends the request, with more query parameters appended */
    ArchiveStream(Function<String, HttpURLConnection> openConnection, PrintWriter err) throws IOException {
        this.openConnection = openConnection;
        this.err = err;
        this.outage = new OutageRetry(err, "then the download resumes");
        try {
            connect();
        } catch (InterruptedException e) {
            throw interrupted(e);
        }
    }

    long size() {
        return size;
    }

    /** False for an earlier release, which ignores the choice of an adapter or a GGUF file. */
    boolean followsForm() {
        return followsForm;
    }

    long received() {
        return received;
    }

    /** Returns the server's notes about the archive. */
    List<String> notes() {
        return List.copyOf(notes);
    }

    private void connect() throws IOException, InterruptedException {
        String query = "&checksums=true" + (version == null ? "" : "&version=" + version + "&offset=" + received);
        connection = openConnection.apply(query);
        while (connection.getResponseCode() == HttpURLConnection.HTTP_ACCEPTED) {
            outage.onSuccess();
            String reason = field("reason");
            if (!reason.equals(lastWaitReason)) {
                err.println("Waiting: " + reason + ".");
                lastWaitReason = reason;
            }
            TimeUnit.SECONDS.sleep(1);
            connection = openConnection.apply(query);
        }
        if (connection.getResponseCode() == HttpURLConnection.HTTP_PRECON_FAILED) {
            throw new VersionChangedException(field("detail"));
        }
        if (version == null) {
            readHeaders();
        }
    }

    private String field(String name) throws IOException {
        try (InputStream body = HttpConnections.body(connection)) {
            return JSON.readTree(body).path(name).asText();
        }
    }

    private void readHeaders() {
        version = connection.getHeaderField("X-Archive-Version");
        followsForm = connection.getHeaderField(DownloadRoute.FORM_HEADER) != null;
        size = connection.getHeaderFieldLong("X-Archive-Bytes", 0);
        if (version == null || !version.matches("[0-9a-f]+") || size <= 0) {
            close();
            throw new CommandFailure(
                    CommandFailure.UNREACHABLE, "the response is not a Steelworks download: check --cluster");
        }
        for (int i = 0; connection.getHeaderField(i) != null; i++) {
            if ("X-Archive-Note".equalsIgnoreCase(connection.getHeaderFieldKey(i))) {
                notes.add(URLDecoder.decode(connection.getHeaderField(i), StandardCharsets.UTF_8));
            }
        }
    }

    @Override
    public int read() throws IOException {
        return fill() ? block.get() & 0xff : -1;
    }

    @Override
    public int read(byte[] destination, int offset, int length) throws IOException {
        if (length > 0 && !fill()) {
            return -1;
        }
        int count = Math.min(length, block.remaining());
        block.get(destination, offset, count);
        return count;
    }

    /** Refills the buffer if it is empty. Returns false at the end of the archive. */
    private boolean fill() throws VersionChangedException {
        try {
            for (int checksumFailures = 0; !block.hasRemaining() && received < size; ) {
                try {
                    if (!receiveBlock() && ++checksumFailures == MAX_CHECKSUM_FAILURES) {
                        throw new CommandFailure(
                                CommandFailure.FAILED,
                                "the block at byte " + received + " arrived damaged " + MAX_CHECKSUM_FAILURES
                                        + " times: check the network and any proxy between here and the cluster");
                    }
                } catch (VersionChangedException e) {
                    throw e;
                } catch (IOException e) {
                    handleDisconnect(new CommandFailure(
                            CommandFailure.UNREACHABLE,
                            "the download broke off at byte " + received + " (" + e.getMessage() + "): try again",
                            e));
                } catch (CommandFailure e) {
                    handleDisconnect(e);
                }
            }
        } catch (InterruptedException e) {
            throw interrupted(e);
        }
        return block.hasRemaining();
    }

    private void handleDisconnect(CommandFailure failure) throws InterruptedException {
        close();
        outage.onFailure(failure);
    }

    /** Receives the next block; false if it is damaged. */
    private boolean receiveBlock() throws IOException, InterruptedException {
        if (connection == null) {
            connect();
        }
        int length = (int) Math.min(DownloadProtocol.BLOCK_BYTES, size - received);
        if (connection.getInputStream().readNBytes(buffer, 0, length + CHECKSUM_BYTES) < length + CHECKSUM_BYTES) {
            throw new EOFException("the connection was closed");
        }
        String checksum = new String(buffer, length, CHECKSUM_BYTES, StandardCharsets.US_ASCII);
        if (!Digest128.of(ByteBuffer.wrap(buffer, 0, length)).hex().equals(checksum)) {
            err.println("The block at byte " + received + " arrived damaged.");
            close();
            return false;
        }
        outage.onSuccess();
        block.clear().limit(length);
        received += length;
        return true;
    }

    private static CommandFailure interrupted(InterruptedException cause) {
        Thread.currentThread().interrupt();
        return new CommandFailure(CommandFailure.INTERRUPTED, "the download was interrupted", cause);
    }

    @Override
    public void close() {
        if (connection != null) {
            connection.disconnect();
            connection = null;
        }
    }
}
