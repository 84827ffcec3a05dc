package org.steelworks.ops.run.export;

import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.steelworks.checkpoint.edit.LayerSelection;
import org.steelworks.checkpoint.huggingface.ModelCard;
import org.steelworks.checkpoint.huggingface.ModelLicence;
import org.steelworks.core.device.Trust;
import org.steelworks.core.io.Disk;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.eval.inference.ModelConventions;
import org.steelworks.eval.inference.ModelFolder;

/** What every format of an export writes: an opened model after its {@link ModelEdits}. Not thread-safe. */
final class ExportedModel implements Closeable {
    private final Path path;
    private final boolean isTokenizerNamed;
    private final Consumer<String> log;
    private final List<String> changes = new ArrayList<>();
    private final List<Closeable> resources = new ArrayList<>();
    private ModelFolder model;
    private ModelConventions conventions;
    private Optional<Path> beforeNewTokens = Optional.empty();
    private ModelLicence licence;
    private Optional<Trust> trust;

    /**
     * @param model stays open when this is closed
     * @param path the folder that the model was opened from
     * @param isTokenizerNamed whether the user chose the tokenizer of the conventions
     */
    ExportedModel(
            ModelFolder model, Path path, ModelConventions conventions, boolean isTokenizerNamed, Consumer<String> log)
            throws IOException {
        this.model = model;
        this.path = path;
        this.conventions = conventions;
        this.isTokenizerNamed = isTokenizerNamed;
        this.log = log;
        this.licence = ExportDetails.licence(model, path, log);
        this.trust = ExportDetails.trust(model, path, log);
    }

    /** @param base replaces the base model of the adapters in a mean, or null */
    void edit(ModelEdits edits, Path base) throws IOException {
        // These two can refuse their input before the models of a mean are read.
        Optional<ModelSpec> pruned = edits.layers().map(layers -> layers.apply(model.spec()));
        if (edits.averages()) {
            if (edits.addsTokens()) {
                NewTokens.read(edits, tokenizer(), model, note -> {});
            }
            average(edits, base);
        }
        if (pruned.isPresent()) {
            LayerSelection layers = edits.layers().orElseThrow();
            describe("pruned to the layers " + layers + ", which are "
                    + pruned.get().layers() + " of " + model.spec().layers());
            model = model.derive(pruned.get(), layers.apply(model.spec(), model.source()), model.provenance());
        }
        if (edits.addsTokens()) {
            // A mean may have the tokenizer files of another part.
            NewTokens tokens = NewTokens.read(edits, tokenizer(), model, log);
            beforeNewTokens = conventions.tokenizer();
            Path extended = scratchFolder();
            model = tokens.addTo(model, extended);
            conventions = conventions.withTokenizer(extended, model.spec());
            describe(tokens.description());
        }
    }

    private void average(ModelEdits edits, Path base) throws IOException {
        ModelAverage average =
                new ModelAverage(model, conventions, isTokenizerNamed, licence, trust, scratchFolder(), log);
        resources.add(0, average);
        if (edits.averageLast().isPresent()) {
            average.addEarlierCheckpoints(edits.averageLast().get(), base);
        }
        for (Path other : edits.averageWith()) {
            average.add(other, base);
        }
        model = average.mean();
        conventions = average.conventions();
        licence = average.licence();
        trust = Optional.of(average.trust());
        average.description().forEach(this::describe);
    }

    private void describe(String change) {
        changes.add(change);
        log.accept(change);
    }

    private Path scratchFolder() throws IOException {
        Path folder = Files.createTempDirectory("steel-export");
        resources.add(() -> Disk.delete(folder));
        return folder;
    }

    ModelFolder model() {
        return model;
    }

    /** Null if the export has no tokenizer. */
    Path tokenizer() {
        return conventions.tokenizer().orElse(null);
    }

    /** The {@link #tokenizer} before any tokens were added. */
    Path originalTokenizer() {
        return beforeNewTokens.orElseGet(this::tokenizer);
    }

    ModelConventions conventions() {
        return conventions;
    }

    ModelLicence licence() {
        return licence;
    }

    /** Empty for a model that no known run has trained. */
    Optional<Trust> trust() {
        return trust;
    }

    /** @param resultFolders the folders to search for evaluation results of the edited weights */
    ModelCard card(String title, List<Path> resultFolders) throws IOException {
        ModelCard card = ExportDetails.card(title, licence, trust, model, path, resultFolders);
        List<String> provenance = new ArrayList<>(card.provenance());
        provenance.addAll(provenance.size() - (trust.isPresent() ? 1 : 0), changes);
        return new ModelCard(title, provenance, card.scores(), licence);
    }

    @Override
    public void close() throws IOException {
        for (Closeable resource : resources) {
            resource.close();
        }
    }
}
