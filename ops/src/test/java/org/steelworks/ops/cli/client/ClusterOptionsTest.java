package org.steelworks.ops.cli.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;

class ClusterOptionsTest {
    @Test
    void shouldPreferTheOptionThenTheEnvironmentThenLocalhost() {
        assertThat(ClusterOptions.address("https://a.example:7600/", "http://b.example"))
                .hasToString("https://a.example:7600");
        assertThat(ClusterOptions.address(null, " http://b.example:1 ")).hasToString("http://b.example:1");
        assertThat(ClusterOptions.address(null, "")).hasToString("http://127.0.0.1:7600");
        assertThat(ClusterOptions.address(null, null)).hasToString("http://127.0.0.1:7600");
    }

    @Test
    void shouldParseMultipleControlNodeUrls() {
        assertThat(ClusterOptions.addresses("http://a.example:1, http://b.example:2/", null))
                .hasToString("[http://a.example:1, http://b.example:2]");
        assertThat(ClusterOptions.addresses(null, "http://c.example,http://d.example"))
                .hasToString("[http://c.example, http://d.example]");
        assertThat(ClusterOptions.addresses(null, null)).hasToString("[http://127.0.0.1:7600]");
    }

    @Test
    void shouldNameTheSourceOfAnInvalidAddress() {
        assertThatThrownBy(() -> ClusterOptions.address(null, "节点"))
                .hasMessage("STEEL_CLUSTER '节点' is not a valid URL: give one such as http://127.0.0.1:7600");
        assertThatThrownBy(() -> ClusterOptions.address("b.example:7600", "http://b.example"))
                .hasMessageStartingWith("--cluster 'b.example:7600' is not a valid URL");
    }
}
