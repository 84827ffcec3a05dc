package org.steelworks.gpu.kernel;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.spec.LoraSpec;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.gpu.fixture.TinyModels;
import org.steelworks.gpu.tensor.Placement;

class Bfloat16MatmulsTest {
    private static final ModelSpec MODEL = TinyModels.smallDenseTable().spec();

    private static ParameterTable adapter(int rank) {
        return ParameterTable.of(MODEL.withLora(LoraSpec.allLinear(MODEL, rank, 2)));
    }

    /** Splits the head into blocks of two rows. */
    private static ParameterTable splitHead(int vocabSize) {
        return ParameterTable.of(MODEL.toBuilder().vocabSize(vocabSize).build(), 4L * MODEL.hiddenSize());
    }

    @ParameterizedTest
    @CsvSource({
        "amd64, flags: avx2, true, true",
        "amd64, flags: avx2 avx512_bf16, false, true",
        "amd64, flags: avx2 avx512_bf16 amx_bf16, false, false",
        "aarch64, Features: asimd bf16, false, false"
    })
    void shouldUpcastOnlyWhereBfloat16IsMissingOrWrong(
            String architecture, String features, boolean wideOperands, boolean singleColumns) {
        CpuInfo cpu = new CpuInfo(architecture, List.of(features));

        assertThat(List.of(ParameterTable.of(MODEL), adapter(2), splitHead(60)))
                .allMatch(table -> Bfloat16Matmuls.areUpcast(table, cpu) == wideOperands);
        assertThat(List.of(adapter(1), splitHead(61)))
                .allMatch(table -> Bfloat16Matmuls.areUpcast(table, cpu) == singleColumns);
    }

    @ParameterizedTest
    @CsvSource({
        "cpu, bf16-mixed, avx2 avx512_bf16, true",
        "cpu, fp32, avx2 avx512_bf16, false",
        "cpu, bf16-mixed, amx_bf16 avx512_bf16, false",
        "cpu, bf16-mixed, avx2, false",
        "cpu, bf16-mixed, asimd bf16, false",
        "cuda, bf16-mixed, avx2 avx512_bf16, false"
    })
    void shouldRecordTheCorrectionOnlyWhereItChangesGradients(
            String device, String precision, String features, boolean singleColumns) {
        Map<String, String> items = Map.of("device", device, "precision", precision, "cpu.vector", features);

        assertThat(List.of(ParameterTable.of(MODEL), adapter(2), splitHead(60)))
                .noneMatch(table -> Bfloat16Matmuls.needCorrection(table, items));
        assertThat(List.of(adapter(1), splitHead(61)))
                .allMatch(table -> Bfloat16Matmuls.needCorrection(table, items) == singleColumns);
    }

    @Test
    void shouldNeverUpcastOnAGpu() {
        assertThat(Bfloat16Matmuls.areUpcast(adapter(1), Placement.CUDA)).isFalse();
    }
}
