package org.steelworks.ops.cli.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.core.io.Daemons;
import org.steelworks.core.io.Futures;

class UserTokenTest {
    @Test
    void shouldReadATokenThatWindowsSaved(@TempDir Path dir) throws IOException {
        Path file = Files.writeString(dir.resolve("token"), "\uFEFFsecret\r\n", StandardCharsets.UTF_16LE);

        assertThat(UserToken.find(file)).isEqualTo(new UserToken.ResolvedToken("secret", file.toString()));
    }

    @Test
    void shouldLetSeveralNodesSaveTheirTokensAtOnce(@TempDir Path home) {
        for (int round = 0; round < 30; round++) {
            Path file = home.resolve(round + "/token");
            Stream.of("a", "b", "c")
                    .map(token -> Futures.supply(task -> Daemons.start("node", task), () -> UserToken.save(token, file))
                            .toCompletableFuture())
                    .toList()
                    .forEach(CompletableFuture::join);

            assertThat(file).content().matches("[abc]");
        }
    }
}
