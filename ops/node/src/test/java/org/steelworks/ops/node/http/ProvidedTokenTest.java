package org.steelworks.ops.node.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.SecureRandom;
import java.time.Clock;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.steelworks.core.database.Database;

class ProvidedTokenTest {
    private static final String FIRST = "3f9a1c77e2b04d5896a0c3e1f7b2d648";
    private static final String SECOND = "b81d40c6a95f27e3d0c4718b6e2f9a53";
    private static final String VIEWER = "7c2e9b05f1a84d63c0e7b3925a6f18d4";

    @TempDir
    Path dir;

    /** Writes a file as Kubernetes mounts a secret. */
    private ProvidedToken provide(Role role, String text) throws IOException {
        Path file = Files.writeString(Files.createTempFile(dir, "secret", ""), text);
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("r--r-----"));
        return ProvidedToken.read(role, Files.createSymbolicLink(Path.of(file + ".link"), file));
    }

    private Tokens open(ProvidedToken... provided) throws IOException {
        return Tokens.open(dir.resolve("node"), Clock.systemUTC(), new SecureRandom(), List.of(provided));
    }

    private Tokens start(ProvidedToken... provided) throws IOException {
        Tokens tokens = open(provided);
        String url = "jdbc:h2:file:" + dir.resolve("journal") + ";DATABASE_TO_UPPER=false";
        tokens.attachDatabase(new TokenDatabase(new Database(Database.Kind.H2, url, "", "", 1, null), false));
        tokens.sync("node-1");
        return tokens;
    }

    @Test
    void shouldTakeTheFirstTokensFromFilesAndReplaceThemWhenTheFilesChange() throws IOException {
        Tokens first = start(provide(Role.ADMIN, FIRST + "\n"), provide(Role.VIEWER, VIEWER));
        assertThat(first.valid()).hasSize(2);
        assertThat(first.byToken(FIRST).orElseThrow().role()).isEqualTo(Role.ADMIN);
        assertThat(first.byToken(VIEWER).orElseThrow().role()).isEqualTo(Role.VIEWER);

        Tokens second = start(provide(Role.ADMIN, SECOND), provide(Role.VIEWER, VIEWER));
        assertThat(second.byToken(FIRST)).isEmpty();
        assertThat(second.byToken(SECOND)).isPresent();
        assertThat(second.byToken(VIEWER)).isPresent();
        assertThat(start().tokenFile()).hasContent(SECOND);
    }

    @ParameterizedTest
    @ValueSource(strings = {"UTF-8", "UTF-16LE", "UTF-16BE"})
    void shouldReadATokenThatWindowsSaved(String charset) throws IOException {
        Path file = Files.writeString(dir.resolve("secret"), "\uFEFF" + FIRST + "\r\n", Charset.forName(charset));

        assertThat(open(ProvidedToken.read(Role.ADMIN, file)).byToken(FIRST)).isPresent();
    }

    @Test
    void shouldNotReviveARevokedTokenOrRaiseARole() throws IOException {
        start(provide(Role.ADMIN, FIRST), provide(Role.VIEWER, VIEWER));
        start(provide(Role.ADMIN, SECOND));

        assertThat(open(provide(Role.ADMIN, FIRST)).byToken(FIRST)).isEmpty();
        assertThat(start(provide(Role.ADMIN, FIRST)).byToken(FIRST)).isEmpty();
        Tokens tokens = start(provide(Role.ADMIN, VIEWER));
        assertThat(tokens.byToken(VIEWER).orElseThrow().role()).isEqualTo(Role.VIEWER);
        assertThat(tokens.byToken(SECOND)).isPresent();
    }

    @Test
    void shouldKeepTheTokenThatTheNodeCreated() throws IOException {
        String created = Files.readString(start().tokenFile()).strip();

        Tokens tokens = start(provide(Role.ADMIN, FIRST));

        assertThat(tokens.byToken(FIRST)).isPresent();
        assertThat(tokens.byToken(created)).isPresent();
        assertThat(dir.resolve("node/token")).hasContent(created);
    }

    @Test
    void shouldRefuseAWeakOrMalformedTokenWithoutQuotingIt() {
        Map.of(
                        "\n",
                        "has 0 characters",
                        "hunter2",
                        "has 7 characters, and needs at least 32",
                        "a".repeat(31) + "b",
                        "easy to guess",
                        "0123456789".repeat(4) + "01",
                        "easy to guess",
                        FIRST + "\n" + SECOND,
                        "on one line",
                        "\"" + FIRST + "\"",
                        "may have only letters",
                        FIRST.repeat(100),
                        "more than 512 characters")
                .forEach((text, cause) -> assertThatThrownBy(() -> provide(Role.ADMIN, text))
                        .hasMessageContainingAll(cause, "openssl rand -hex 32")
                        .hasMessageNotContaining(text));
        assertThatThrownBy(() -> ProvidedToken.read(Role.ADMIN, dir)).hasMessageContaining("is a folder");
    }
}
