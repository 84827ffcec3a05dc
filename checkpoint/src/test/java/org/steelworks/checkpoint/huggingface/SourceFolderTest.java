package org.steelworks.checkpoint.huggingface;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.steelworks.core.json.Mappers.JSON;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.steelworks.checkpoint.format.ElementType;
import org.steelworks.checkpoint.format.SafetensorsHeader;
import org.steelworks.checkpoint.format.SafetensorsHeader.TensorSpec;
import org.steelworks.checkpoint.store.DirectoryStore;
import org.steelworks.checkpoint.store.SafetensorsReader;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.tensor.DType;
import org.steelworks.core.tensor.Shape;

class SourceFolderTest {
    private static final String SIZES = "'vocab_size': 16, 'hidden_size': 8, 'intermediate_size': 4, 'head_dim': 8,"
            + " 'num_hidden_layers': 1, 'num_attention_heads': 1, 'num_key_value_heads': 1, 'linear_num_key_heads': 1,"
            + " 'linear_num_value_heads': 1, 'linear_key_head_dim': 2, 'linear_value_head_dim': 2";

    @TempDir
    Path folder;

    /** The size of each tensor beside the text model, in fp16 elements. */
    private int otherElements = 3;

    @ParameterizedTest
    @CsvSource({
        "qwen3_5,  qwen3_5_text, model.language_model., lm_head.weight,                model.visual.x",
        "gemma3,   gemma3_text,  language_model.model., language_model.lm_head.weight, vision_tower.x",
        "mistral3, ministral3,   language_model.model., language_model.lm_head.weight, multi_modal_projector.x",
        "mistral3, mistral,      model.language_model., lm_head.weight,                model.vision_tower.x"
    })
    void shouldExportTheWrapperWithItsOtherPartsUnchanged(
            String type, String textType, String prefix, String head, String other) throws IOException {
        Map<String, byte[]> stored = model(
                wrapper(type, textType, ""),
                name -> name.startsWith("model.") ? prefix + name.substring("model.".length()) : head,
                other,
                "mtp.fc.weight");
        Files.writeString(folder.resolve("preprocessor_config.json"), "{\"size\": 3}");

        Path out = export(UnaryOperator.identity());

        assertThat(tensors(out)).containsExactlyInAnyOrderEntriesOf(stored);
        assertThat(out.resolve("preprocessor_config.json")).hasContent("{\"size\": 3}");
        JsonNode config = JSON.readTree(out.resolve("config.json").toFile());
        assertThat(config.path("model_type").asText()).isEqualTo(type);
        assertThat(config.at("/vision_config/depth").asInt()).isEqualTo(7);
        assertThat(ModelImport.readSpec(out).family()).isEqualTo(textType);
        assertThat(InferenceDefaults.eosTokenIds(InferenceDefaults.readGenerationConfig(folder)))
                .containsExactly(9);
    }

    @Test
    void shouldKeepTheRopeOfImagesIfTheTextModelHasChanged() throws IOException {
        model(
                wrapper("qwen3_5", "qwen3_5_text", ", 'rope_parameters': {'mrope_section': [1, 0, 0]}"),
                name -> name.replaceFirst("^model\\.", "model.language_model."));

        Path out = export(spec -> spec.toBuilder().tokenIds(1, 2).build());

        JsonNode text = JSON.readTree(out.resolve("config.json").toFile()).path("text_config");
        assertThat(text.path("eos_token_id").asInt()).isEqualTo(2);
        assertThat(text.at("/rope_parameters/mrope_section")).hasToString("[1,0,0]");
    }

    @Test
    void shouldExportOneRopeInPlaceOfConflictingKeys() throws IOException {
        String rope = ", 'rope_parameters': {'rope_theta': 1e6}, 'rope_scaling': {'rope_type': 'linear', 'factor': 2}";
        model(wrapper("mistral3", "mistral", rope), name -> name.replaceFirst("^model\\.", "model.language_model."));

        Path out = export(UnaryOperator.identity());

        JsonNode text = JSON.readTree(out.resolve("config.json").toFile()).path("text_config");
        assertThat(text.has("rope_parameters")).isFalse();
        assertThat(text.path("rope_theta").asDouble()).isEqualTo(1e6);
        assertThat(text.at("/rope_scaling/factor").asDouble()).isEqualTo(2);
    }

    @Test
    void shouldExportTheOtherTensorsOfATextModel() throws IOException {
        Map<String, byte[]> stored = model(
                "{'model_type': 'qwen3_5_text', 'mtp_num_hidden_layers': 1, " + SIZES + "}",
                name -> name,
                "mtp.fc.weight",
                "model.visual.x");

        Path out = export(UnaryOperator.identity());

        assertThat(tensors(out)).containsExactlyInAnyOrderEntriesOf(stored);
        assertThat(SourceFolder.isWrapper(out)).isFalse();
        assertThat(out.resolve("config.json")).content().contains("mtp_num_hidden_layers");
        assertThat(out.resolve("README.md")).content().contains("AutoModelForCausalLM");
    }

    @Test
    void shouldRefuseOtherTensorsInAFamilyWithoutAWrapper() throws IOException {
        model("{'model_type': 'qwen3', " + SIZES + "}", name -> name, "mtp.fc.weight");

        assertThatThrownBy(() -> ModelImport.open(folder)).hasMessageContaining("unknown mtp.fc.weight");
    }

    @Test
    void shouldKeepTheNamesWithWhichTransformersSavesQwen35sTextModel() throws IOException {
        Map<String, byte[]> stored = model(
                "{'model_type': 'qwen3_5_text', " + SIZES + "}",
                name -> name.replaceFirst("^model\\.", "model.language_model."));

        assertThat(tensors(export(UnaryOperator.identity()))).containsExactlyInAnyOrderEntriesOf(stored);
    }

    @Test
    void shouldGiveTheGateOfAnEarlierExportItsPublishedName() throws IOException {
        model("{'model_type': 'lfm3', 'layer_types': ['full_attention'], " + SIZES + "}", name -> name);

        assertThat(tensors(export(UnaryOperator.identity()))).containsKey("model.layers.0.self_attn.gate_proj.weight");
    }

    @Test
    void shouldReadTheStoredNameOfAGate() throws IOException {
        model(
                "{'model_type': 'lfm3', 'layer_types': ['full_attention'], " + SIZES + "}",
                name -> name.replace("g_proj", "gate_proj"));

        try (ModelImport model = ModelImport.open(folder)) {
            assertThat(model.storedName("model.layers.0.self_attn.g_proj.weight"))
                    .isEqualTo("model.layers.0.self_attn.gate_proj.weight");
        }
    }

    @ParameterizedTest
    @CsvSource({"model.language_model.", "language_model.model.", "model."})
    void shouldReadAnAdapterUnlessItChangesThePartsForImages(String prefix) throws IOException {
        model(wrapper("gemma3", "gemma3_text", ""), name -> name.replaceFirst("^model\\.", "model.language_model."));
        Path adapter = Files.createDirectory(folder.resolve("adapter"));
        Files.writeString(
                adapter.resolve(PeftConfig.FILE),
                "{'peft_type': 'LORA', 'r': 1, 'lora_alpha': 1, 'base_model_name_or_path': '..'}".replace('\'', '"'));
        String module = "base_model.model." + prefix + "layers.0.self_attn.q_proj";
        List<TensorSpec> tensors = new ArrayList<>(List.of(
                new TensorSpec(module + ".lora_A.weight", ElementType.F32, Shape.of(1, 8)),
                new TensorSpec(module + ".lora_B.weight", ElementType.F32, Shape.of(8, 1)),
                new TensorSpec("base_model.model.model.vision_tower.q.lora_A.weight", ElementType.F32, Shape.of(1))));
        write(adapter.resolve(PeftConfig.WEIGHTS), tensors);

        try (AdaptedModel model = AdaptedModel.ofPeft(adapter, null)) {
            assertThat(model.adapter().modules()).containsOnlyKeys("model.layers.0.self_attn.q_proj");
        }

        tensors.add(
                new TensorSpec("base_model.model.model.vision_tower.q.lora_B.weight", ElementType.F32, Shape.of(1)));
        write(adapter.resolve(PeftConfig.WEIGHTS), tensors);
        assertThatThrownBy(() -> AdaptedModel.ofPeft(adapter, null))
                .hasMessageContaining("only the text model can have an adapter");
    }

    @Test
    void shouldCopyAndReadBackEveryChunkOfALargeOtherTensor() throws IOException {
        otherElements = (3 << 19) + 1001;
        Map<String, byte[]> stored =
                model("{'model_type': 'qwen3_5_text', " + SIZES + "}", name -> name, "model.visual.x");
        ModelExport.Settings settings = new ModelExport.Settings(
                DType.F32, ModelExport.DEFAULT_SHARD_BYTES, null, new ModelCard("tiny", List.of(), List.of()));
        Path written = folder.resolve("out.tmp/model.safetensors");

        try (ModelImport model = ModelImport.open(folder)) {
            ModelExport export = new ModelExport(settings, InferenceDefaults.PRETRAINED, SourceFolder.of(model));
            for (long offset : LargeModelTest.edges(2L * otherElements)) {
                WeightSource faultyDisk = (parameter, first, out) -> {
                    // The card is written after the weights, and this parameter is read back once.
                    if (parameter.name().equals("model.norm.weight")
                            && Files.exists(written.resolveSibling("README.md"))) {
                        LargeModelTest.flip(written, LargeModelTest.position(written, "model.visual.x") + offset);
                    }
                    model.read(parameter, first, out);
                };
                assertThatThrownBy(() -> export.export(model.spec(), faultyDisk, folder.resolve("out")))
                        .as("byte %d", offset)
                        .hasMessageContaining("model.visual.x differs from what was written");
            }
            export.export(model.spec(), model, folder.resolve("out"));
        }

        assertThat(Arrays.mismatch(tensors(folder.resolve("out")).get("model.visual.x"), stored.get("model.visual.x")))
                .isEqualTo(-1);
    }

    @Test
    void shouldCheckEveryChunkOfAnAdapterOfThePartsForImages() throws IOException {
        model(wrapper("gemma3", "gemma3_text", ""), name -> name.replaceFirst("^model\\.", "model.language_model."));
        Path adapter = Files.createDirectory(folder.resolve("adapter"));
        Files.writeString(
                adapter.resolve(PeftConfig.FILE),
                "{'peft_type': 'LORA', 'r': 1, 'lora_alpha': 1, 'base_model_name_or_path': '..'}".replace('\'', '"'));
        String module = "base_model.model.model.layers.0.self_attn.q_proj";
        TensorSpec untrained = new TensorSpec(
                "base_model.model.model.vision_tower.q.lora_B.weight", ElementType.F32, Shape.of((3 << 18) + 5));
        SafetensorsHeader header = SafetensorsHeader.sorted(List.of(
                new TensorSpec(module + ".lora_A.weight", ElementType.F32, Shape.of(1, 8)),
                new TensorSpec(module + ".lora_B.weight", ElementType.F32, Shape.of(8, 1)),
                untrained));
        Path file = Files.write(
                adapter.resolve(PeftConfig.WEIGHTS), Arrays.copyOf(header.toBytes(), (int) header.fileBytes()));
        AdaptedModel.ofPeft(adapter, null).close();

        for (long offset : LargeModelTest.edges(untrained.bytes())) {
            long position = LargeModelTest.position(file, untrained.name()) + offset;
            LargeModelTest.flip(file, position);
            assertThatThrownBy(() -> AdaptedModel.ofPeft(adapter, null))
                    .as("byte %d", offset)
                    .hasMessageContaining("only the text model can have an adapter");
            LargeModelTest.flip(file, position);
        }
    }

    @Test
    void shouldReadSmallFilesUpToTheirLimits() throws IOException {
        model(wrapper("gemma3", "gemma3_text", ""), name -> name.replaceFirst("^model\\.", "model.language_model."));
        Path preprocessor = Files.write(folder.resolve("preprocessor_config.json"), new byte[(16 << 20) + 1]);
        assertThatThrownBy(() -> export(UnaryOperator.identity())).hasMessageContaining("larger than 16 MiB");
        Files.write(preprocessor, new byte[16 << 20]);
        assertThat(export(UnaryOperator.identity()).resolve(preprocessor.getFileName()))
                .hasSize(16 << 20);

        String config =
                "{'peft_type': 'LORA', 'r': 7, 'lora_alpha': 1, 'base_model_name_or_path': '.'}".replace('\'', '"');
        Path file =
                Files.writeString(folder.resolve(PeftConfig.FILE), " ".repeat((1 << 20) - config.length()) + config);
        assertThat(PeftConfig.read(folder).rank()).isEqualTo(7);
        Files.writeString(file, " ", StandardOpenOption.APPEND);
        assertThatThrownBy(() -> PeftConfig.read(folder)).hasMessageContaining("larger than 1048576 bytes");
    }

    private static String wrapper(String type, String textType, String more) {
        return "{'model_type': '" + type + "', 'tie_word_embeddings': false, 'vision_config': {'depth': 7},"
                + " 'text_config': {'model_type': '" + textType + "', 'eos_token_id': 9, " + SIZES + more + "}}";
    }

    /** Writes a model, and returns the bytes of its tensors. The others have a type that an export would not choose. */
    private Map<String, byte[]> model(String config, UnaryOperator<String> storedName, String... others)
            throws IOException {
        Files.writeString(folder.resolve("config.json"), config.replace('\'', '"'));
        List<TensorSpec> tensors = new ArrayList<>();
        ParameterTable.of(ModelImport.readSpec(folder))
                .parameters()
                .forEach(each ->
                        tensors.add(new TensorSpec(storedName.apply(each.name()), ElementType.F32, each.shape())));
        Arrays.stream(others)
                .forEach(name -> tensors.add(new TensorSpec(name, ElementType.F16, Shape.of(otherElements))));
        write(folder.resolve("model.safetensors"), tensors);
        return tensors(folder);
    }

    private static void write(Path file, List<TensorSpec> tensors) throws IOException {
        SafetensorsHeader header = SafetensorsHeader.sorted(tensors);
        ByteBuffer bytes = ByteBuffer.allocate((int) header.fileBytes()).order(ByteOrder.LITTLE_ENDIAN);
        new SplittableRandom(1).nextBytes(bytes.array());
        bytes.put(header.toBytes());
        Files.write(file, bytes.array());
    }

    private static Map<String, byte[]> tensors(Path model) throws IOException {
        Map<String, byte[]> tensors = new HashMap<>();
        try (SafetensorsReader reader = SafetensorsReader.open(new DirectoryStore(model), "model.safetensors")) {
            for (SafetensorsHeader.Entry tensor : reader.header().entries()) {
                ByteBuffer bytes = ByteBuffer.allocate((int) tensor.bytes());
                reader.read(tensor, 0, bytes);
                tensors.put(tensor.name(), bytes.array());
            }
        }
        return tensors;
    }

    private Path export(UnaryOperator<ModelSpec> change) throws IOException {
        ModelExport.Settings settings =
                new ModelExport.Settings(DType.F32, 1 << 20, null, new ModelCard("tiny", List.of(), List.of()));
        try (ModelImport model = ModelImport.open(folder)) {
            return new ModelExport(settings, InferenceDefaults.PRETRAINED, SourceFolder.of(model))
                    .export(change.apply(model.spec()), model, folder.resolve("out"))
                    .folder();
        }
    }
}
