package org.steelworks.data.finetune.convert;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests split detection and file ordering, using file names from the upstream releases and dataset hubs. */
class SourceOrderTest {
    @ParameterizedTest
    @CsvSource({
        "OPENBOOKQA, main/train-00000-of-00001.parquet, train, 0",
        "OPENBOOKQA, OpenBookQA/Data/Main/dev.jsonl, validation, 2",
        "OPENBOOKQA, main/openbookqa/additional/test/0000.parquet, test, 5",
        "OPENBOOKQA, Data/Additional/train_complete.jsonl, train, 4",
        "ARC, ARC-Easy/ARC-Easy-Dev.jsonl, validation, 6",
        "ARC, ARC-Challenge/test-00000-of-00001.parquet, test, 1",
        "LOGIQA, LOGIQA/dev.txt, validation, 1",
        "GSM8K_PROMPTS, main/test-00000-of-00001.parquet, test, 1",
        "WEBINSTRUCT, data/train-00000-of-00013.parquet, '', 0"
    })
    void shouldDetectSplitsAndSubsets(FineTuningDataset dataset, Path file, String split, int rank) {
        assertThat(dataset.order().includes(file)).isTrue();
        assertThat(dataset.order().split(file)).isEqualTo(split);
        assertThat(dataset.order().rank(file)).isEqualTo(rank);
    }

    @ParameterizedTest
    @CsvSource({
        "GSM8K, main/test-00000-of-00001.parquet",
        "GSM8K, socratic/train-00000-of-00001.parquet",
        "GSM8K, data/train_socratic.jsonl",
        "GSM8K, data/example_model_solutions.jsonl",
        "LOGIQA, LOGIQA/ood_test.jsonl",
        "LOGIQA, LOGIQA/test_zh.txt",
        "ARC, dataset_infos.json"
    })
    void shouldSkipFilesOutsideTheSplits(FineTuningDataset dataset, Path file) {
        assertThat(dataset.order().includes(file)).isFalse();
    }
}
