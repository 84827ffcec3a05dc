package org.steelworks.ops.run.export;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.steelworks.checkpoint.huggingface.AdaptedModel;
import org.steelworks.checkpoint.huggingface.ModelCard;
import org.steelworks.checkpoint.huggingface.ModelLicence;
import org.steelworks.checkpoint.huggingface.PeftConfig;
import org.steelworks.checkpoint.ledger.StepLedgerFile;
import org.steelworks.checkpoint.ledger.StepLedgerReader;
import org.steelworks.checkpoint.store.DirectoryStore;
import org.steelworks.core.device.Trust;
import org.steelworks.core.tensor.DType;
import org.steelworks.eval.inference.ModelFolder;
import org.steelworks.ops.run.folder.RunFolder;
import org.steelworks.ops.run.identity.StoredTeacher;
import org.steelworks.ops.run.recipe.FolderRecipe;
import org.steelworks.ops.run.start.RunLicence;
import org.steelworks.ops.run.trust.ModelTrust;
import org.steelworks.ops.run.trust.TrustText;

/** Logic shared by all export formats. Blocks on disk I/O. */
public final class ExportDetails {
    /** The files that transformers saves for a tokenizer. */
    public static final List<String> TOKENIZER_FILES = List.of("tokenizer.json", "tokenizer_config.json");
    /** The files of a tokenizer in the older format. */
    private static final List<String> LEGACY_TOKENIZER_FILES =
            List.of("vocab.json", "merges.txt", "tokenizer_config.json");

    public static final String UNKNOWN_LICENCE =
            "the export states no licence, because that of the starting model was not found:"
                    + " add it before you publish the model";

    private ExportDetails() {}

    /** Parses a dtype name. Returns empty if it is unknown. */
    public static Optional<DType> dtype(String name) {
        return switch (name) {
            case "float32" -> Optional.of(DType.F32);
            case "bfloat16" -> Optional.of(DType.BF16);
            default -> Optional.empty();
        };
    }

    /** Whether a folder has a tokenizer that transformers can load. */
    public static boolean hasTokenizer(Path folder) {
        return containsAll(folder, TOKENIZER_FILES) || containsAll(folder, LEGACY_TOKENIZER_FILES);
    }

    private static boolean containsAll(Path folder, List<String> files) {
        return files.stream().allMatch(file -> Files.isRegularFile(folder.resolve(file)));
    }

    /**
     * Returns the licence that an export inherits. If it is unknown, the export states none and {@code notes} receives
     * a warning.
     *
     * @param path the folder that the model was opened from
     */
    public static ModelLicence licence(ModelFolder model, Path path, Consumer<String> notes) throws IOException {
        Optional<ModelLicence> found;
        // A run records its licence. For a PEFT folder or a checkpoint outside its run, the licence must come from the
        // base model.
        if (model.source() instanceof AdaptedModel adapted
                && (PeftConfig.isIn(path)
                        || adapted.hasDifferentBase()
                        || FolderRecipe.recorded(RunFolder.of(path)).isEmpty())) {
            ModelLicence adapter = ModelLicence.read(path);
            found = RunLicence.find(adapted.base().folder(), model.spec(), false)
                    .map(base -> base.withAdapter(adapter));
        } else {
            found = RunLicence.find(path, model.spec(), false);
        }
        if (found.isEmpty()) {
            notes.accept(UNKNOWN_LICENCE);
        }
        return found.orElse(ModelLicence.NONE);
    }

    /**
     * Returns the state of the opened weights, and warns if they are doubtful.
     *
     * @param path the folder that the model was opened from
     */
    static Optional<Trust> trust(ModelFolder model, Path path, Consumer<String> notes) throws IOException {
        Optional<Trust> trust = ModelTrust.of(model.huggingFaceDir().isPresent() ? path : Path.of(model.name()))
                .map(ModelTrust::trust);
        trust.flatMap(state -> TrustText.warning(path, state)).ifPresent(notes);
        return trust;
    }

    /**
     * Builds the model card.
     *
     * @param trust empty for a model that no known run has trained
     * @param run the folder that the model was opened from. If it has a ledger, the card lists the run's forks and
     *     chapters.
     * @param resultFolders the folders to search for evaluation results of these weights
     */
    public static ModelCard card(
            String title,
            ModelLicence licence,
            Optional<Trust> trust,
            ModelFolder model,
            Path run,
            List<Path> resultFolders)
            throws IOException {
        List<String> provenance = new ArrayList<>(List.of(model.provenance()));
        Path folder = model.huggingFaceDir().isPresent() ? run : RunFolder.of(run);
        if (Files.isRegularFile(folder.resolve(StepLedgerFile.FILE))) {
            try (StepLedgerReader ledger = StepLedgerReader.open(new DirectoryStore(folder), "")) {
                ledger.forks().stream()
                        .map(fork -> "its run was " + fork.describe())
                        .forEach(provenance::add);
                ledger.replayChapters().stream()
                        .skip(1)
                        .map(chapter -> "chapter " + chapter.number() + " of its run began after step " + chapter.step()
                                + ", and replaced any earlier results of later steps. The reason was: "
                                + chapter.differs())
                        .forEach(provenance::add);
            }
        }
        provenance.addAll(StoredTeacher.cardLines(folder));
        trust.map(TrustText::cardLine).ifPresent(provenance::add);
        return new ModelCard(title, provenance, ModelScores.of(model, resultFolders), licence);
    }
}
