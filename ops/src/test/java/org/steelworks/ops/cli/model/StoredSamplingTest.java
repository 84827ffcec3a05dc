package org.steelworks.ops.cli.model;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.api.Test;
import org.steelworks.gpu.generate.LogitAdjustments;
import org.steelworks.gpu.generate.Sampling;

class StoredSamplingTest {
    /** The format of release 0.4.0. */
    private static final String RELEASED = "Sampling[temperature=0.7, topK=40, topP=0.9, minP=1.0E-4,"
            + " repetitionPenalty=1.1, seed=-3, adjustments=LogitAdjustments[frequencyPenalty=0.25, presencePenalty=0.5,"
            + " bias={1=2.0, 7=-1.0}]]";

    @Test
    void shouldWriteTheReleasedText() {
        LogitAdjustments adjustments = new LogitAdjustments(0.25, 0.5, Map.of(7, -1.0, 1, 2.0));

        assertThat(StoredSampling.write(new Sampling(0.7, 40, 0.9, 1e-4, 1.1, -3, adjustments)))
                .isEqualTo(RELEASED);
    }

    @Test
    void shouldReadEverySetting() {
        assertThat(StoredSampling.read(RELEASED))
                .hasToString("{temperature=0.7, top_k=40, top_p=0.9, min_p=1.0E-4, repetition_penalty=1.1, seed=-3,"
                        + " frequency_penalty=0.25, presence_penalty=0.5, bias={1=2.0, 7=-1.0}}");
        assertThat(StoredSampling.read("")).isEmpty();
    }

    @Test
    void shouldGiveAMissingSettingItsNeutralValue() {
        assertThat(StoredSampling.read(RELEASED.replace(" minP=1.0E-4,", "")))
                .isEqualTo(StoredSampling.read(RELEASED.replace("1.0E-4", "0.0")));
    }

    /** A setting that is not stored would let one file mix the answers of different options. */
    @Test
    void shouldStoreEveryComponentOfSampling() {
        int components =
                Sampling.class.getRecordComponents().length - 1 + LogitAdjustments.class.getRecordComponents().length;

        assertThat(StoredSampling.read(StoredSampling.write(Sampling.GREEDY))).hasSize(components);
    }
}
