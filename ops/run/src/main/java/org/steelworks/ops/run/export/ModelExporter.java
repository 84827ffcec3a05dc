package org.steelworks.ops.run.export;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.steelworks.checkpoint.gguf.GgufType;
import org.steelworks.checkpoint.huggingface.AdaptedModel;
import org.steelworks.checkpoint.huggingface.AutoTokenizerRule;
import org.steelworks.checkpoint.huggingface.ModelCard;
import org.steelworks.checkpoint.huggingface.ModelExport;
import org.steelworks.checkpoint.huggingface.SourceFolder;
import org.steelworks.checkpoint.huggingface.TokenizerFiles;
import org.steelworks.checkpoint.huggingface.WeightSource;
import org.steelworks.core.device.Trust;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.tensor.DType;
import org.steelworks.eval.inference.ModelConventions;
import org.steelworks.eval.inference.ModelFolder;
import org.steelworks.ops.remote.hub.RecordedModels;
import org.steelworks.ops.run.folder.RunFolder;
import org.steelworks.ops.run.start.RunTokenizer;
import org.steelworks.ops.run.trust.TrustText;

/**
 * Exports a model with its tokenizer, chat settings, licence and model card.
 *
 * @param checkpoint a model folder, a checkpoint or a run
 * @param base the base model of an adapter, or null for the one that it names
 * @param tokenizer a tokenizer folder, or null for the run's own
 * @param allowsDoubtful whether weights that may be wrong are exported too
 */
public record ModelExporter(
        Path checkpoint, Path base, Path tokenizer, ModelEdits edits, boolean allowsDoubtful, Listener log) {
    /** Creates an exporter that leaves the model as it is. */
    public ModelExporter(Path checkpoint, Path base, Path tokenizer, Listener log) {
        this(checkpoint, base, tokenizer, ModelEdits.NONE, false, log);
    }

    /** Receives the messages and the progress of an export, which closes it at its end. */
    public interface Listener extends Consumer<String>, AutoCloseable {
        /** Counts the weights that were read. A folder's weights are read twice, to write and to verify them. */
        void onProgress(long done, long total);

        @Override
        void close();
    }

    /**
     * Writes a Hugging Face folder.
     *
     * @param adapter whether to write only the adapter of a LoRA run
     * @param scores the results for the model card; empty to search next to the run and in the current folder
     */
    public ModelExport.Report toFolder(String title, DType dtype, boolean adapter, List<Path> scores, Path target)
            throws IOException {
        try (log;
                ModelFolder model = ModelFolder.open(checkpoint, base);
                ExportedModel exported = unedited(model)) {
            edit(exported);
            Path tokenizerDir = exported.tokenizer();
            ModelCard card = exported.card(title, scoreFolders(scores));
            ModelExport.Settings settings =
                    new ModelExport.Settings(dtype, ModelExport.DEFAULT_SHARD_BYTES, tokenizerDir, card);
            Optional<SourceFolder> source = source(model);
            ModelExport export =
                    new ModelExport(settings, exported.conventions().forExport(), source);
            ModelExport.Report report = adapter
                    ? export.exportAdapter(adapterOf(model), target)
                    : export.export(
                            exported.conventions().withTokenIds(exported.model().spec()),
                            counted(exported.model(), 2),
                            target);
            if (tokenizerDir != null) {
                noteTokenizer(exported, source, report);
            }
            log.accept("wrote " + report.parameters() + " parameters in "
                    + report.files().size() + " files"
                    + (tokenizerDir == null
                            ? "; it has no tokenizer, as no folder with "
                                    + String.join(" and ", ExportDetails.TOKENIZER_FILES)
                                    + " was found: give one with --tokenizer"
                            : ""));
            return report;
        }
    }

    private void noteTokenizer(ExportedModel exported, Optional<SourceFolder> source, ModelExport.Report report)
            throws IOException {
        ModelSpec spec = exported.model().spec();
        TokenizerFiles.autoTokenizer(exported.tokenizer())
                .caveat(spec, SourceFolder.isWrapper(report.folder()))
                .ifPresent(caveat -> log.accept("warning: " + caveat));
        AutoTokenizerRule.templateCaveat(spec, report.files())
                .filter(caveat -> exported.conventions().isFineTuned())
                .ifPresent(caveat -> log.accept("warning: " + caveat));
        TokenizerFiles.leftOut(
                        exported.originalTokenizer(),
                        source.map(SourceFolder::folder),
                        report.files(),
                        edits.addsTokens())
                .ifPresent(log);
    }

    private Optional<SourceFolder> source(ModelFolder model) throws IOException {
        List<Integer> kept =
                edits.layers().map(layers -> layers.layersOf(model.spec())).orElse(List.of());
        return RunSource.find(
                        model.source(), model.spec(), RunFolder.of(checkpoint), new RecordedModels(false).hub(), log)
                .map(source -> source.withLayers(kept));
    }

    /** Writes a GGUF file and its Modelfile. */
    public GgufFiles toGguf(String title, GgufType type, Path target) throws IOException {
        try (log;
                ModelFolder model = ModelFolder.open(checkpoint, base);
                ExportedModel exported = unedited(model)) {
            edit(exported);
            return GgufFiles.export(
                    title,
                    exported.licence(),
                    exported.trust(),
                    exported.model(),
                    counted(exported.model(), 1),
                    exported.conventions(),
                    type,
                    target);
        }
    }

    /** A mean has the worst state of its parts, so the check follows the edits. */
    private void edit(ExportedModel exported) throws IOException {
        exported.edit(edits, base);
        if (!allowsDoubtful && exported.trust().filter(Trust::isDoubtful).isPresent()) {
            throw new IOException(TrustText.refusal("steel export"));
        }
    }

    private ExportedModel unedited(ModelFolder model) throws IOException {
        model.notes().forEach(log);
        return new ExportedModel(
                model, checkpoint, ModelConventions.of(model, tokenizer(model)), tokenizer != null, log);
    }

    /** Returns the model's weights, and reports progress as they are read {@code passes} times. */
    private WeightSource counted(ModelFolder model, int passes) {
        long total = passes * ParameterTable.of(model.spec()).elements();
        AtomicLong done = new AtomicLong();
        return model.source().readingWith((parameter, first, out) -> {
            int count = out.remaining() / Float.BYTES;
            model.source().read(parameter, first, out);
            // a GGUF file may hold a tied embedding twice
            log.onProgress(Math.min(done.addAndGet(count), total), total);
        });
    }

    private AdaptedModel adapterOf(ModelFolder model) {
        if (model.source() instanceof AdaptedModel adapted && adapted.lora().isPresent()) {
            return adapted;
        }
        throw new IllegalArgumentException(
                checkpoint + " is not a LoRA run, so it has no adapter to export: leave out --adapter");
    }

    private List<Path> scoreFolders(List<Path> scores) {
        Path runParent = RunFolder.of(checkpoint).getParent();
        return !scores.isEmpty() || runParent == null ? scores : List.of(runParent, Path.of(""));
    }

    private Path tokenizer(ModelFolder model) throws IOException {
        if (tokenizer == null) {
            return findRunTokenizer(model);
        }
        if (!Files.isDirectory(tokenizer)) {
            throw new NoSuchFileException(tokenizer + ": there is no such folder; give one with tokenizer.json");
        }
        model.checkTokenizer(tokenizer);
        return tokenizer;
    }

    /**
     * Returns the first tokenizer folder of the run that matches the model, or null if the run has none. Fails if none
     * matches.
     */
    private Path findRunTokenizer(ModelFolder model) throws IOException {
        List<Path> candidates = new ArrayList<>();
        if (!Files.exists(checkpoint.resolve("config.json"))) {
            candidates.addAll(RunTokenizer.candidateFolders(RunFolder.of(checkpoint)));
        }
        model.tokenizer().ifPresent(candidates::add);
        IOException mismatch = null;
        candidates.removeIf(candidate -> !ExportDetails.hasTokenizer(candidate));
        for (Path candidate : candidates) {
            try {
                model.checkTokenizer(candidate);
                return candidate;
            } catch (IOException e) {
                mismatch = mismatch == null ? e : mismatch;
            }
        }
        if (mismatch != null) {
            throw mismatch;
        }
        return null;
    }
}
