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
import org.steelworks.gpu.tensor.CudaInstallation;
import org.steelworks.ops.remote.hub.HubSettings;
import org.steelworks.ops.remote.hub.PackageIndex;

class CudaInstallerTest {
    private static final String NAME = "tiny_torch-1-py3-none-any.whl";
    private static final String LIBRARY = "torch/lib/libtorch_cuda.so";

    @TempDir
    private Path folder;

    private final List<String> ranges = new CopyOnWriteArrayList<>();
    private final Map<String, String> environment = new HashMap<>();
    private HttpServer server;
    private CudaInstallation installation;
    private CudaInstaller installer;
    private String index;
    private long free = 1 << 20;
    private volatile byte[] served;
    private volatile int breaksAt = Integer.MAX_VALUE;

    @BeforeEach
    void start() throws Exception {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (ZipOutputStream zip = new ZipOutputStream(bytes)) {
            for (String name :
                    List.of(LIBRARY, "nvidia/cuda_runtime/lib/libcudart.so.12", "torch/a.py", "../lib/a.so")) {
                zip.putNextEntry(new ZipEntry(name));
                zip.write("code".getBytes(StandardCharsets.UTF_8));
            }
        }
        served = bytes.toByteArray();
        String sha256 =
                HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(served));
        installation = new CudaInstallation(folder.resolve("cuda"));
        installer = new CudaInstaller(installation, List.of(new Wheel(NAME, served.length, 8, sha256)), () -> free);
        server = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
        server.createContext("/simple/tiny-torch/", this::page);
        server.createContext("/files/" + NAME, this::file);
        server.start();
        // These are the example credentials from RFC 7617.
        index = "http://Aladdin:open%20sesame@127.0.0.1:" + server.getAddress().getPort() + "/simple/";
        environment.putAll(Map.of("HOME", folder.toString(), "PIP_INDEX_URL", index, "HF_TOKEN", "unrelated"));
    }

    @AfterEach
    void stop() {
        server.stop(0);
    }

    private void page(HttpExchange exchange) throws IOException {
        try (exchange) {
            boolean authorized = "Basic QWxhZGRpbjpvcGVuIHNlc2FtZQ=="
                    .equals(exchange.getRequestHeaders().getFirst("Authorization"));
            exchange.sendResponseHeaders(authorized ? 200 : 403, 0);
            exchange.getResponseBody()
                    .write(("<a href=\"other.whl\">a</a><a href=\"../../files/" + NAME + "#sha256=0\">b</a>")
                            .getBytes(StandardCharsets.UTF_8));
        }
    }

    private void file(HttpExchange exchange) throws IOException {
        try (exchange) {
            String range = exchange.getRequestHeaders()
                    .getOrDefault("Range", List.of("bytes=0-"))
                    .get(0);
            ranges.add(range);
            int from = Integer.parseInt(range.replaceAll("\\D", ""));
            exchange.getResponseHeaders().add("Content-Range", "bytes " + from + "-" + (served.length - 1) + "/*");
            exchange.sendResponseHeaders(206, 0);
            exchange.getResponseBody().write(served, from, Math.min(breaksAt, served.length) - from);
        }
    }

    private List<PackageIndex> indexes() throws IOException {
        return IndexSettings.read(new HubSettings(environment, Duration.ZERO), folder.resolve("etc"));
    }

    private void install() throws IOException {
        installer.install(indexes(), new CudaInstaller.Progress() {});
    }

    private void assertInstallFails(String... words) {
        assertThatThrownBy(this::install).hasMessageContainingAll(words).hasMessageNotContaining("sesame");
        assertThat(installation.isInstalled()).isFalse();
    }

    private void write(String name, String text) throws IOException {
        Files.createDirectories(folder.resolve(name).getParent());
        Files.writeString(folder.resolve(name), text);
    }

    @Test
    void installsOnlyLibrariesAndRepairsThem() throws IOException {
        install();
        assertThat(installer.isIntact()).isTrue();
        assertThat(installation.libraries().resolve("runtime/libcudart.so")).hasContent("code");
        assertThat(Disk.list(installation.root(), Files::isDirectory)).containsExactly(installation.libraries());

        Files.writeString(installation.libraries().resolve(LIBRARY), "c");
        assertThat(installer.isIntact()).isFalse();
        install();
        assertThat(installation.libraries().resolve(LIBRARY)).hasContent("code");
    }

    @Test
    void resumesABrokenDownload() throws IOException {
        breaksAt = 100;
        assertInstallFails("broke during the download", "run the command again", "PIP_INDEX_URL");
        breaksAt = Integer.MAX_VALUE;
        ranges.clear();
        install();
        assertThat(ranges).containsExactly("bytes=100-");
        assertThat(installation.isInstalled()).isTrue();
    }

    @Test
    void refusesAChecksumMismatch() {
        served = new byte[served.length];
        assertInstallFails(NAME, "checksum");
    }

    @Test
    void refusesAFullDiskBeforeTheDownload() {
        free = served.length;
        assertInstallFails("are free", "STEEL_CUDA_DIR");
        assertThat(ranges).isEmpty();
    }

    @Test
    void explainsABadIndexWithoutItsPassword() throws IOException {
        environment.put("PIP_INDEX_URL", index.replace("open", "shut"));
        assertInstallFails("denies access");
        environment.put("PIP_INDEX_URL", index.replace("sesame", "sesame/"));
        assertInstallFails("PIP_INDEX_URL is not an http");
        environment.put("PIP_INDEX_URL", index + "empty");
        assertInstallFails("does not offer " + NAME);
        environment.put("PIP_EXTRA_INDEX_URL", index);
        install();
        assertThat(installation.isInstalled()).isTrue();
    }

    @Test
    void variablesOverridePipsFilesWhichOverrideUvs() throws IOException {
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
