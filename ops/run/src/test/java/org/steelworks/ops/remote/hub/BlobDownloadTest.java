package org.steelworks.ops.remote.hub;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.core.hub.HubName;

/** Downloads a file of 3,500 bytes in requests of at most 1,000. */
@Timeout(60)
class BlobDownloadTest {
    private final byte[] weights = new byte[3500];

    @TempDir
    Path dir;

    /** Checks the downloaded bytes, and returns the ranges that the CDN was asked for. */
    private List<String> download(LocalHub.Fault cdnFault) throws IOException {
        new Random(1).nextBytes(weights);
        try (LocalHub server = new LocalHub()) {
            server.push("main", LocalHub.FIRST_COMMIT, Map.of(LocalHub.WEIGHTS, weights));
            server.fault = exchange -> server.asksForWeights(exchange) && cdnFault.intercept(exchange);
            HubSettings settings = server.settings(dir);
            HubProgress progress = HubProgress.NONE;
            RemoteCommit commit =
                    new RemoteCommit(settings, HubName.parse(LocalHub.REPO_ID).orElseThrow(), false, progress);
            RemoteFile file =
                    new RemoteFile(LocalHub.WEIGHTS, weights.length, LocalHub.checksum(LocalHub.WEIGHTS, weights));
            new BlobDownload(
                            settings,
                            commit.http(),
                            range -> commit.content(file.name(), range),
                            dir.resolve("blob"),
                            dir.resolve("lock"),
                            file,
                            progress,
                            bytes -> {})
                    .run(1000);
            assertThat(dir.resolve("blob")).hasBinaryContent(weights);
            return server.downloads().stream()
                    .map(LocalHub.RecordedRequest::range)
                    .toList();
        }
    }

    @Test
    void shouldRequestALargeFileInBoundedRanges() throws IOException {
        assertThat(download(exchange -> false))
                .containsExactly("bytes=0-999", "bytes=1000-1999", "bytes=2000-2999", "bytes=3000-3499");
    }

    @Test
    void shouldResumeWithinARange() throws IOException {
        assertThat(download(exchange -> LocalHub.send(exchange, weights, 900)))
                .containsExactly("bytes=0-999", "bytes=900-1899", "bytes=1800-2799", "bytes=2700-3499");
    }

    @Test
    void shouldReadTheWholeFileFromAServerThatIgnoresRanges() throws IOException {
        assertThat(download(exchange -> {
                    exchange.sendResponseHeaders(200, weights.length);
                    exchange.getResponseBody().write(weights);
                    return true;
                }))
                .hasSize(1);
    }
}
