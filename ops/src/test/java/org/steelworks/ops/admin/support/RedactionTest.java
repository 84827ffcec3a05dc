package org.steelworks.ops.admin.support;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RedactionTest {
    private static final String CANARY = "c4n4ry-Of-This-Test_0123";

    @ParameterizedTest
    @ValueSource(
            strings = {
                "token steel_%s is refused",
                "Authorization: Bearer %s",
                "jdbc:postgresql://steel:%s@10.0.0.9/steel",
                "password = \"%s\"",
                "{\"api_key\":\"%s\",\"a\":1}",
                "AWS_SECRET_ACCESS_KEY=%s",
                "aws_access_key_id = %s",
                "AWS_SESSION_TOKEN=%s",
                "-Daws.secretAccessKey=%s",
                "SignedHeaders=host, Signature=%s",
                "-----BEGIN PRIVATE KEY-----\n%s\n-----END PRIVATE KEY-----\nmore"
            })
    void noTextKeepsOne(String text) {
        assertThat(Redaction.without(text.formatted(CANARY)))
                .doesNotContain(CANARY)
                .contains("(left out)");
    }

    @Test
    void whatIsNoneStays() {
        String text = "step 12 loss 3.1 tokens_per_second 900 tokens 4096 http://127.0.0.1:7600/ui steel_train_loss 1";

        assertThat(Redaction.without(text)).isEqualTo(text);
        assertThat(Redaction.isOne(Path.of("node/token"))).isTrue();
        assertThat(Redaction.isOne(Path.of("node/tokens.json"))).isTrue();
        assertThat(Redaction.isOne(Path.of("gpu-2.join"))).isTrue();
        assertThat(Redaction.isOne(Path.of("worker-0.log"))).isFalse();
    }
}
