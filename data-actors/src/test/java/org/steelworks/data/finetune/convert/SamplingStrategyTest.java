package org.steelworks.data.finetune.convert;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * Tests dataset subsampling and splitting. The expected sizes come from Steel-LLM, and the expected indices from Python
 * 3.11.
 */
class SamplingStrategyTest {
    private static List<SamplingStrategy.OutputFile> outputFiles(SamplingStrategy strategy, int examples) {
        return strategy.outputFiles(List.of(new SamplingStrategy.SplitRange("", 0, examples)));
    }

    @Test
    void shouldMatchSteelLlmsEnglishSampleSizes() {
        assertThat(outputFiles(SamplingStrategy.ENGLISH_SHARE, 66_383).get(0).examples())
                .hasSize(13_667);
        assertThat(outputFiles(SamplingStrategy.ENGLISH_SHARE, 1_001_551).get(0).examples())
                .hasSize(206_201);
        assertThat(outputFiles(SamplingStrategy.ENGLISH_SHARE, 2_335_220).get(0).examples())
                .hasSize(480_780);
        assertThat(outputFiles(SamplingStrategy.ENGLISH_PAIRS, 60_917).get(0).examples())
                .hasSize(13_600)
                .startsWith(29_892, 59_200, 24_708);
    }

    /**
     * The expected indices come from Python: {@code random.seed(42); l = list(range(11914)); random.shuffle(l);
     * print(l[:3], l[8000], l[9000], l[9049])}.
     */
    @Test
    void shouldSplitShuffledQuestions() {
        List<SamplingStrategy.OutputFile> outputFiles = outputFiles(SamplingStrategy.SHUFFLED_SPLITS, 11_914);

        assertThat(outputFiles).extracting(SamplingStrategy.OutputFile::split).containsExactly("train", "test", "");
        assertThat(outputFiles.get(0).examples()).hasSize(8_000).startsWith(11_117, 11_047, 5_926);
        assertThat(outputFiles.get(1).examples()).hasSize(1_000).startsWith(3_414);
        assertThat(outputFiles.get(2).examples()).hasSize(50).startsWith(9_799).endsWith(6_899);
    }
}
