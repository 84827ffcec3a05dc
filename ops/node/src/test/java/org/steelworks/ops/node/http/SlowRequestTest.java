package org.steelworks.ops.node.http;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.io.OutputStream;
import java.net.Socket;
import java.net.SocketException;
import java.net.URI;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.core.testkit.Faults;
import org.steelworks.core.testkit.InterruptAfter;

/** Tests that the server rejects stalled or endless request bodies while it keeps serving other requests. */
@InterruptAfter(60)
@Faults(64)
class SlowRequestTest {
    private static final int TIMEOUT_MILLIS = 40_000;

    @TempDir
    Path folder;

    private RunningServer server;

    @BeforeEach
    void start() throws Exception {
        server = new RunningServer(folder, Map.of("body-timeout", "1s"));
    }

    @AfterEach
    void stop() {
        server.close();
    }

    @Test
    void shouldRejectAStalledBody() throws Exception {
        try (Socket socket = startRequest("Content-Length: 100")) {
            socket.getOutputStream().write('{');

            assertThat(server.get("/healthz").statusCode()).isEqualTo(200);
            assertThat(status(socket)).isEqualTo("408");
        }
    }

    @Test
    void shouldRejectAnEndlessBody() throws Exception {
        try (Socket socket = startRequest("Transfer-Encoding: chunked")) {
            byte[] chunk = ("1000\r\n" + " ".repeat(0x1000) + "\r\n").getBytes(US_ASCII);
            OutputStream out = socket.getOutputStream();
            for (int sent = 0; sent <= 1 << 20; sent += 0x1000) {
                out.write(chunk);
            }

            assertThat(status(socket)).isEqualTo("413");
        } catch (SocketException e) {
            // The server closed the connection before the whole body was sent.
            assertThat(server.get("/healthz").statusCode()).isEqualTo(200);
        }
    }

    @Test
    void shouldLetAnUploadTakeLongerThanOtherBodies() throws Exception {
        // the SHA-256 of "abc"
        String hash = "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad";
        String files = "{\"files\": [{\"path\": \"a\", \"bytes\": 3, \"sha256\": \"" + hash + "\"}]}";
        String id = new ObjectMapper()
                .readTree(server.post("/api/v1/uploads", files).body())
                .path("id")
                .asText();
        try (Socket upload = startRequest("PUT /api/v1/uploads/" + id + "/files/" + hash, "Content-Length: 3")) {
            upload.getOutputStream().write('a');
            try (Socket later = startRequest("Content-Length: 100")) {
                assertThat(status(later)).isEqualTo("408");
            }
            upload.getOutputStream().write("bc".getBytes(US_ASCII));

            assertThat(status(upload)).isEqualTo("200");
        }
        assertThat(server.post("/api/v1/uploads", files).body()).contains("\"complete\":true");
    }

    private Socket startRequest(String lengthHeader) throws IOException {
        return startRequest("POST /api/v1/jobs", lengthHeader);
    }

    private Socket startRequest(String request, String lengthHeader) throws IOException {
        URI address = URI.create(server.url());
        Socket socket = new Socket(address.getHost(), address.getPort());
        socket.setSoTimeout(TIMEOUT_MILLIS);
        socket.getOutputStream()
                .write((request + " HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer " + server.admin + "\r\n"
                                + lengthHeader + "\r\n\r\n")
                        .getBytes(US_ASCII));
        return socket;
    }

    private static String status(Socket socket) throws IOException {
        return new String(socket.getInputStream().readNBytes("HTTP/1.1 200".length()), US_ASCII).substring(9);
    }
}
