package org.steelworks.data.read.unit;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.steelworks.core.spec.PrepareSpec;
import org.steelworks.text.encoding.Encoding;

class TextFilesTest {
    @Test
    void shouldKnowAllThatARecipeMaySay() {
        for (String document : PrepareSpec.DOCUMENTS) {
            for (String encoding : PrepareSpec.ENCODINGS) {
                TextFiles said = TextFiles.USUAL.unless(document, encoding);
                assertThat(said.document().key()).isEqualTo(document.equals("auto") ? "file" : document);
                assertThat(said.encoding() == null ? "auto" : said.encoding().key())
                        .isEqualTo(encoding);
            }
        }
        assertThat(PrepareSpec.ENCODINGS).as("and auto").hasSize(Encoding.values().length + 1);
    }
}
