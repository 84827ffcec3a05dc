package org.steelworks.ops.workflow.quickstart;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.api.Test;

class DemoLanguageTest {
    @Test
    void shouldBeEnglishUnlessTheLocaleIsChinese() {
        assertThat(DemoLanguage.of(Map.of())).isEqualTo(DemoLanguage.ENGLISH);
        assertThat(DemoLanguage.of(Map.of("LANG", "de_DE.UTF-8"))).isEqualTo(DemoLanguage.ENGLISH);
        assertThat(DemoLanguage.of(Map.of("LANG", "zh_TW.UTF-8", "LC_ALL", ""))).isEqualTo(DemoLanguage.CHINESE);
        assertThat(DemoLanguage.of(Map.of("LANG", "zh_CN.UTF-8", "LC_ALL", "C")))
                .isEqualTo(DemoLanguage.ENGLISH);
    }
}
