package org.steelworks.ops.workflow.finetune;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import org.steelworks.core.hub.HubPart;
import org.steelworks.core.recipe.Recipe;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.core.tensor.DType;
import org.steelworks.data.shard.PackedWith;
import org.steelworks.data.shard.ShardIndex;
import org.steelworks.ops.run.export.ModelEdits;
import org.steelworks.ops.run.export.ModelExporter;
import org.steelworks.ops.run.export.UntrainedTokens;
import org.steelworks.ops.run.report.ModelSizes;

/** Plans continued pretraining on plain text. It splits the documents, and packs them into shards. Blocks on I/O. */
record DocumentPlanner(
        DraftReader reader, DetectedData data, TeacherPlanner teacher, DevicePlanner devices, JobResults results)
        implements Planner.DataPlanner {
    /** The starting model's folder, and the values of {@code model.init} and {@code model.config}. */
    private record ModelFiles(Path dir, String init, String config) {}

    @Override
    public void preview(RecipeDraft draft) throws IOException {
        DocumentSplit split = split(data.validation(reader));
        reader.console().println("Data:   plain text, so continued pretraining");
        teacher.checkForDocuments(draft);
        FirstExample.ofDocuments(split).forEach(reader.console()::println);
    }

    @Override
    public Planner.Basis prepare(RecipeDraft first) throws Exception {
        List<Path> validation = data.validation(reader);
        if (reader.overrides().stream().anyMatch(setting -> setting.startsWith(Request.THINKING_OVERRIDE_PREFIX))) {
            throw new IllegalArgumentException(
                    "--thinking needs questions or conversations, but the data is plain text: omit --thinking");
        }
        DocumentSplit split = split(validation);
        teacher.checkForDocuments(first);
        ModelFiles model = modelFiles();
        RecipeDraft draft = first.withText("model.init", model.init())
                .withText("model.config", model.config())
                .withText("model.tokenizer", model.init())
                .withPath("data.train", OutputFolder.SPLIT + "/" + DocumentSplit.TRAIN_SHARDS)
                .withPath("data.validation", OutputFolder.SPLIT + "/" + DocumentSplit.HELD_OUT_SHARDS);
        Recipe recipe = reader.read(draft.with("data.sequence_length", 1));
        RunSpec.Training run = recipe.training();
        boolean hasUntrainedTokens = false;
        if (UntrainedTokens.areRecordedIn(model.dir())) {
            reader.console().download(recipe);
            hasUntrainedTokens = UntrainedTokens.of(run).isPresent();
        }
        DevicePlanner device = devices.supporting(run);
        DocumentSplit.Shards shards = split.pack(
                model.dir(), ModelSizes.contextLength(run), reader.userDraft().count("data.sequence_length"));
        if (results != JobResults.MODEL) {
            split.addTextToHeldOutShards();
        }
        ShardIndex index = shards.train();
        int ignoreIndex = PackedWith.ignoreIndex(List.of(PackedWith.of(DocumentSplit.TRAIN_SHARDS, index, false)))
                .orElseThrow();
        describe(split, index);
        int length = index.blockLength() - 1;
        // The index also counts the blocks that only fill up the last of several shards.
        long blocks = (index.tokens() + length) / index.blockLength();
        return device.basis(
                draft.with("train.ignore_index", ignoreIndex).with("train.loss.normalize", "token"),
                List.of(),
                run,
                FinetuneRule.Model.of(run).withHasUntrainedTokens(hasUntrainedTokens),
                new FinetuneRule.Data(data.kind(), blocks, shards.heldOut().blocks(), List.of(length), length));
    }

    private DocumentSplit split(List<Path> validation) throws IOException {
        return DocumentSplit.write(
                data.documents(), data.layout(), validation, reader.folder().split());
    }

    private ModelFiles modelFiles() throws Exception {
        String model = reader.request().model();
        Path dir = reader.console().localModel(Path.of(model), HubPart.TOKENIZER);
        Path config = dir.resolve("config.json");
        if (Files.exists(config)) {
            return new ModelFiles(dir, model, Path.of(model).isAbsolute() ? config.toString() : model);
        }
        // A pretraining recipe needs that file, which a run or an adapter lacks.
        Path exported = reader.folder().initialModel();
        new ModelExporter(
                        Path.of(model),
                        null,
                        null,
                        ModelEdits.NONE,
                        true,
                        reader.console().exportProgress())
                .toFolder(exported.getFileName().toString(), DType.F32, false, List.of(), exported);
        String init = reader.folder().dir().relativize(exported).toString();
        return new ModelFiles(exported, init, init + "/config.json");
    }

    private void describe(DocumentSplit split, ShardIndex index) throws IOException {
        reader.console()
                .println(String.format(
                        Locale.ROOT,
                        "Data:   plain text with %,d tokens, so continued pretraining; %s held out%s",
                        index.tokens(),
                        reader.request().validation().isEmpty() ? "some passages are" : "the text of --validation is",
                        split.droppedCount() == 0
                                ? ""
                                : ", and " + split.droppedCount() + " duplicate or unreadable documents are left out"));
        FirstExample.ofDocuments(split).forEach(reader.console()::println);
    }
}
