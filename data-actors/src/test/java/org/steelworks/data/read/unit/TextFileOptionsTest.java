package org.steelworks.data.read.unit;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.steelworks.core.spec.PrepareSpec;
import org.steelworks.text.encoding.Encoding;

class TextFileOptionsTest {
    @Test
    void shouldAcceptEveryRecipeValue() {
        for (String document : PrepareSpec.DOCUMENTS) {
            for (String encoding : PrepareSpec.ENCODINGS) {
                TextFileOptions options = TextFileOptions.DEFAULT.withOverrides(document, encoding);
                assertThat(options.document().key()).isEqualTo(document.equals("auto") ? "file" : document);
                assertThat(
                                options.encoding() == null
                                        ? "auto"
                                        : options.encoding().key())
                        .isEqualTo(encoding);
            }
        }
        assertThat(PrepareSpec.ENCODINGS).as("every encoding plus auto").hasSize(Encoding.values().length + 1);
    }
}
