package org.steelworks.ops.admin.cuda;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.time.Duration;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.core.io.Disk;
import org.steelworks.ops.remote.hub.HubSettings;
import org.steelworks.ops.remote.hub.PackageIndex;

class TorchDownloadTest {
    private static final String WHEEL_NAME = "tiny_torch-1-py3-none-any.whl";
    private static final String LIBRARY = "torch/lib/libtorch_cuda.so";
    private static final String HEADER = "torch/include/c10/util/C++17.h";

    @TempDir
    private Path folder;

    private final List<String> requestedRanges = new CopyOnWriteArrayList<>();
    private final Map<String, String> environment = new HashMap<>();
    private HttpServer server;
    private TorchDownload download;
    private String indexUrl;
    private long freeDiskBytes = 1 << 20;
    private volatile byte[] wheelBytes;
    private volatile int truncateAtByte = Integer.MAX_VALUE;

    @BeforeEach
    void start() throws Exception {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (ZipOutputStream zip = new ZipOutputStream(bytes)) {
            for (String name : List.of(LIBRARY, HEADER, "torch/a.py", "../lib/a.so", "torch/include/../../../a.h")) {
                zip.putNextEntry(new ZipEntry(name));
                zip.write("code".getBytes(StandardCharsets.UTF_8));
            }
        }
        wheelBytes = bytes.toByteArray();
        String sha256 =
                HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(wheelBytes));
        download = new TorchDownload(
                folder.resolve("cuda"),
                List.of(new Wheel(WHEEL_NAME, wheelBytes.length, 8, sha256)),
                this::indexes,
                () -> freeDiskBytes,
                new TorchDownload.Progress() {});
        server = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
        server.createContext("/simple/tiny-torch/", this::serveIndexPage);
        server.createContext("/files/" + WHEEL_NAME, this::serveWheel);
        server.start();
        // These are the example credentials from RFC 7617.
        indexUrl =
                "http://Aladdin:open%20sesame@127.0.0.1:" + server.getAddress().getPort() + "/simple/";
        environment.putAll(Map.of("HOME", folder.toString(), "PIP_INDEX_URL", indexUrl, "HF_TOKEN", "unrelated"));
    }

    @AfterEach
    void stop() {
        server.stop(0);
    }

    private void serveIndexPage(HttpExchange exchange) throws IOException {
        try (exchange) {
            boolean authorized = "Basic QWxhZGRpbjpvcGVuIHNlc2FtZQ=="
                    .equals(exchange.getRequestHeaders().getFirst("Authorization"));
            exchange.sendResponseHeaders(authorized ? 200 : 403, 0);
            exchange.getResponseBody()
                    .write(("<a href=\"other.whl\">a</a><a href=\"../../files/" + WHEEL_NAME + "#sha256=0\">b</a>")
                            .getBytes(StandardCharsets.UTF_8));
        }
    }

    private void serveWheel(HttpExchange exchange) throws IOException {
        try (exchange) {
            String range = exchange.getRequestHeaders()
                    .getOrDefault("Range", List.of("bytes=0-"))
                    .get(0);
            requestedRanges.add(range);
            int from = Integer.parseInt(range.replaceAll("\\D", ""));
            exchange.getResponseHeaders().add("Content-Range", "bytes " + from + "-" + (wheelBytes.length - 1) + "/*");
            exchange.sendResponseHeaders(206, 0);
            exchange.getResponseBody().write(wheelBytes, from, Math.min(truncateAtByte, wheelBytes.length) - from);
        }
    }

    private List<PackageIndex> indexes() throws IOException {
        return IndexSettings.read(new HubSettings(environment, Duration.ZERO), folder.resolve("etc"));
    }

    private void install() throws IOException {
        download.fetchUnlessIntact();
    }

    private void assertInstallFails(String... expectedFragments) throws IOException {
        assertThatThrownBy(this::install)
                .hasMessageContainingAll(expectedFragments)
                .hasMessageNotContaining("sesame");
        assertThat(download.isIntact()).isFalse();
    }

    private void write(String name, String text) throws IOException {
        Files.createDirectories(folder.resolve(name).getParent());
        Files.writeString(folder.resolve(name), text);
    }

    @Test
    void unpacksOnlyLibrariesAndHeadersAndRepairsThem() throws IOException {
        Path packages = folder.resolve("cuda/torch-2.11.0-cu130");
        install();
        assertThat(download.isIntact()).isTrue();
        assertThat(packages.resolve(HEADER)).hasContent("code");
        assertThat(download.torch().library("libtorch_cuda.so")).contains(packages.resolve(LIBRARY));
        assertThat(Disk.list(folder.resolve("cuda"))).containsExactly(packages);

        Files.writeString(packages.resolve(LIBRARY), "c");
        assertThat(download.isIntact()).isFalse();
        install();
        assertThat(packages.resolve(LIBRARY)).hasContent("code");
    }

    @Test
    void resumesAnInterruptedDownload() throws IOException {
        truncateAtByte = 100;
        assertInstallFails("broke during the download", "run the command again", "PIP_INDEX_URL");
        truncateAtByte = Integer.MAX_VALUE;
        requestedRanges.clear();
        install();
        assertThat(requestedRanges).containsExactly("bytes=100-");
        assertThat(download.isIntact()).isTrue();
    }

    @Test
    void refusesAChecksumMismatch() throws IOException {
        wheelBytes = new byte[wheelBytes.length];
        assertInstallFails(WHEEL_NAME, "checksum");
    }

    @Test
    void refusesAFullDiskBeforeTheDownload() throws IOException {
        freeDiskBytes = wheelBytes.length;
        assertInstallFails("are free", "STEEL_CUDA_DIR");
        assertThat(requestedRanges).isEmpty();
    }

    @Test
    void reportsABadIndexWithoutLeakingThePassword() throws IOException {
        environment.put("PIP_INDEX_URL", indexUrl.replace("open", "shut"));
        assertInstallFails("denies access");
        environment.put("PIP_INDEX_URL", indexUrl.replace("sesame", "sesame/"));
        assertInstallFails("PIP_INDEX_URL is not an http");
        environment.put("PIP_INDEX_URL", indexUrl + "empty");
        assertInstallFails("does not offer " + WHEEL_NAME);
        environment.put("PIP_EXTRA_INDEX_URL", indexUrl);
        install();
        assertThat(download.isIntact()).isTrue();
    }

    @Test
    void prefersEnvironmentThenPipConfigThenUvConfig() throws IOException {
        environment.remove("PIP_INDEX_URL");
        write(".config/uv/uv.toml", "[[index]]\nurl = 'http://localhost:1'\ndefault = true\n");
        assertThat(indexes()).extracting(PackageIndex::name).containsExactly("localhost:1");
        write("etc/pip.conf", "[global]\nindex-url = http://localhost:2\n");
        assertThat(indexes()).extracting(PackageIndex::name).containsExactly("localhost:2");
        write(".pip/pip.conf", "\uFEFF[global]\r\n; note\r\nindex_url:\r\n  http://localhost:3\r\n");
        assertThat(indexes()).extracting(PackageIndex::name).containsExactly("localhost:3");
        environment.put("UV_DEFAULT_INDEX", "own=http://localhost:4");
        assertThat(indexes()).extracting(PackageIndex::name).containsExactly("localhost:4");
    }
}
