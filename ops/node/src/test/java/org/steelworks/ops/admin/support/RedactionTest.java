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
                "[\"python\", \"judge.py\", \"--api-key\", \"%s\"]",
                "[\"sh\", \"-c\", \"judge --token %s\"]",
                "[\"judge\", \"hf_%s\"]",
                "https://judge.example/score?model=a&key=%s",
                "https://hooks.slack.com/services/T0/B0/%s",
                "https://open.feishu.cn/open-apis/bot/v2/hook/%s",
                "steel train r.yaml --notify json:http://127.0.0.1/%s",
                "-Daws.secretAccessKey=%s",
                "SignedHeaders=host, Signature=%s",
                "-----BEGIN PRIVATE KEY-----\n%s\n-----END PRIVATE KEY-----\nmore"
            })
    void shouldRedactSecrets(String text) {
        assertThat(Redaction.redact(text.formatted(CANARY)))
                .doesNotContain(CANARY)
                .contains("(left out)");
    }

    @Test
    void shouldKeepOrdinaryTextAndRecognizeSecretFiles() {
        String text = "step 12 loss 3.1 tokens_per_second 900 tokens 4096 http://127.0.0.1:7600/ui steel_train_loss 1";

        assertThat(Redaction.redact(text)).isEqualTo(text);
        assertThat(Redaction.isSecretFile(Path.of("node/token"))).isTrue();
        assertThat(Redaction.isSecretFile(Path.of("node/tokens.json"))).isTrue();
        assertThat(Redaction.isSecretFile(Path.of("gpu-2.join"))).isTrue();
        assertThat(Redaction.isSecretFile(Path.of("worker-0.log"))).isFalse();
    }
}
