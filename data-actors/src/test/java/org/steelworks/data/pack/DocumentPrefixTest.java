package org.steelworks.data.pack;

import static org.assertj.core.api.Assertions.assertThat;
import static org.steelworks.text.tokens.TinyTokenizer.EOS;
import static org.steelworks.text.tokens.TinyTokenizer.START;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.steelworks.data.shard.PackedWith;
import org.steelworks.data.shard.ProvenanceFile;
import org.steelworks.data.shard.ShardFile;
import org.steelworks.data.shard.ShardIndex;
import org.steelworks.text.tokens.TestTokenizerDefinitions;

/** Tests that documents begin as the tokenizer's prompts do. */
class DocumentPrefixTest extends TokenPackingFixture {
    @BeforeEach
    void addBos() throws IOException {
        TestTokenizerDefinitions.writeWithBos(START, tokenizer);
        blocksPerShard = PackSpec.AUTO_SIZE;
    }

    private Path texts(String... texts) throws IOException {
        return write("a.jsonl", "{\"text\": \"" + String.join("\"}\n{\"text\": \"", texts) + "\"}\n");
    }

    private boolean lacksBos(int bos) throws IOException {
        return PackedWith.of(List.of(out)).get(0).lacksBos(bos);
    }

    /** Returns the records of each block. */
    private List<List<Long>> sources() throws IOException {
        ShardIndex.Shard entry = ShardIndex.read(out).shards().get(0);
        List<List<Long>> records = new ArrayList<>();
        try (ShardFile shard = ShardFile.open(out.resolve(entry.file()), block)) {
            for (long number = 0; number < entry.blocks(); number++) {
                records.add(ProvenanceFile.sources(shard, number).stream()
                        .map(ProvenanceFile.Source::record)
                        .toList());
            }
        }
        return records;
    }

    @Test
    void shouldBeginEachDocumentWithOneBos() throws IOException {
        PackReport report = pack(texts("ab", "<|im_start|>c", "def"));

        assertThat(ids()).containsExactly(START, 'a', 'b', EOS, START, 'c', EOS, START, 'd', 'e', 'f', EOS);
        assertThat(report.tokens()).isEqualTo(12);
        assertThat(ShardIndex.read(out).documentPrefix()).containsExactly(START);
        assertThat(sources()).containsExactly(List.of(1L), List.of(2L, 3L), List.of(3L));
        assertThat(lacksBos(START)).isFalse();
    }

    @Test
    void shouldLetAnEndTokenThatIsTheBosBeginTheNextDocument() throws IOException {
        TestTokenizerDefinitions.writeWithBos(EOS, tokenizer);

        PackReport report = pack(texts("ab", "<|im_end|>c", "defgh"));

        assertThat(ids()).containsExactly(EOS, 'a', 'b', EOS, 'c', EOS, 'd', 'e', 'f', 'g', 'h', EOS);
        assertThat(report.documents()).isEqualTo(3);
        assertThat(sources()).containsExactly(List.of(1L), List.of(2L, 3L), List.of(3L));
        assertThat(lacksBos(EOS)).isFalse();
    }

    @Test
    void shouldOmitBosOnRequest() throws IOException {
        addsBos = false;

        pack(texts("ab", "c"));

        assertThat(ids()).containsExactly('a', 'b', EOS, 'c', EOS);
        assertThat(ShardIndex.read(out).documentPrefix()).isEmpty();
        assertThat(lacksBos(START)).isTrue();
    }

    @Test
    void shouldAddNoBosUnderSteelLlmsRules() throws IOException {
        rules = new PackRules.Original(SourceSet.SKY, 1, 1);
        blocksPerShard = 1;

        pack(texts("ab", "cdefg", "h"));

        assertThat(ids()).startsWith('a', 'b', EOS, 'c').doesNotContain(START);
        assertThat(out.resolve(ShardIndex.FILE)).content().doesNotContain("document_prefix");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldJudgeConvertedIdsByTheirContent(boolean hasBos) throws IOException {
        List<int[]> documents = sentences(40, hasBos ? new int[] {START} : new int[0], EOS);

        PackReport report = pack(writeMegatron(documents));

        assertThat(ids()).isEqualTo(joined(documents));
        assertThat(report.index().documentPrefix()).isNull();
        assertThat(lacksBos(START)).isNotEqualTo(hasBos);
        assertThat(warnings(report).stream().anyMatch(warning -> warning.contains("BOS")))
                .isNotEqualTo(hasBos);
    }
}
