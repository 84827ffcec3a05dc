package org.steelworks.ops.run.export;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.steelworks.checkpoint.catalog.CheckpointCatalog;
import org.steelworks.checkpoint.catalog.CheckpointFolder;
import org.steelworks.checkpoint.catalog.CheckpointLocation;
import org.steelworks.checkpoint.edit.CommonStart;
import org.steelworks.checkpoint.edit.MeanWeights;
import org.steelworks.checkpoint.edit.SpilledAdapter;
import org.steelworks.checkpoint.huggingface.AdaptedModel;
import org.steelworks.checkpoint.huggingface.ModelLicence;
import org.steelworks.checkpoint.huggingface.WeightSource;
import org.steelworks.checkpoint.store.DirectoryStore;
import org.steelworks.core.device.Trust;
import org.steelworks.core.family.ModelFamilies;
import org.steelworks.core.hub.StepName;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.eval.inference.ModelConventions;
import org.steelworks.eval.inference.ModelFolder;
import org.steelworks.text.tokens.TokenizerDifference;

/**
 * Collects the models of a mean, and checks that they belong together. The sum starts with the exported model, and
 * continues in the order of the calls. Of each further model, only open files are kept. Blocks on disk I/O. Not
 * thread-safe.
 */
final class ModelAverage implements Closeable {
    /** The keys of a {@code config.json} that change no logit. */
    private static final Set<String> HARMLESS_KEYS =
            Set.of("bos_token_id", "eos_token_id", "pad_token_id", "initializer_range", "max_position_embeddings");

    private final ModelFolder first;
    private final Optional<Path> tokenizer;
    private final MeanConventions conventions;
    private final Path scratch;
    private final Consumer<String> log;
    private final List<WeightSource> parts = new ArrayList<>();
    private final List<Closeable> opened = new ArrayList<>();
    private final List<String> partLines = new ArrayList<>();
    private ModelLicence licence;
    private Trust trust;
    private boolean oneRun = true;

    /**
     * @param first the exported model, which the caller closes
     * @param conventions those of the exported model
     * @param isTokenizerNamed whether the user chose their tokenizer
     * @param scratch an empty folder, which the caller deletes
     */
    ModelAverage(
            ModelFolder first,
            ModelConventions conventions,
            boolean isTokenizerNamed,
            ModelLicence licence,
            Optional<Trust> trust,
            Path scratch,
            Consumer<String> log) {
        this.first = first;
        this.conventions = new MeanConventions(first.name(), conventions, isTokenizerNamed);
        // --tokenizer must not hide that a folder's weights were trained with another one.
        this.tokenizer = first.huggingFaceDir().isPresent()
                ? first.tokenizer().or(conventions::tokenizer)
                : conventions.tokenizer().or(first::tokenizer);
        this.licence = licence;
        this.trust = trust.orElse(Trust.UNKNOWN);
        this.scratch = scratch;
        this.log = log;
        parts.add(first.source());
        partLines.add(first.provenance());
    }

    /**
     * Adds the checkpoints before the exported step, newest first.
     *
     * @param base replaces the base model of a LoRA run, or null
     */
    void addEarlierCheckpoints(ModelEdits.LastCheckpoints last, Path base) throws IOException {
        if (first.huggingFaceDir().isPresent()) {
            throw new IllegalArgumentException(first.name() + " is not a run, so it has no checkpoints for"
                    + " --average-last: give a run's folder, or name other models with --average-with");
        }
        Path checkpoint = Path.of(first.name()).toAbsolutePath();
        long step = CheckpointFolder.open(new DirectoryStore(checkpoint), "")
                .manifest()
                .facts()
                .step();
        Path folder = StepName.of(last.typed()).map(StepName::run).orElse(checkpoint.getParent());
        Path run = folder.endsWith(CheckpointLocation.FOLDER)
                ? folder.toAbsolutePath().getParent()
                : folder;
        List<Long> steps = CheckpointLocation.completeCheckpoints(run).stream()
                .map(CheckpointLocation.CompleteCheckpoint::step)
                .filter(earlier -> earlier < step)
                .toList();
        int available = steps.size() + 1;
        if (available < last.count()) {
            throw new IllegalArgumentException("--average-last " + last.count() + ": " + run + " has only " + available
                    + (available == 1 ? " checkpoint" : " checkpoints") + " up to step " + step
                    + ". Give a smaller number, or name steps with --average-with RUN@STEP, which replays them."
                    + " A run keeps more checkpoints with checkpoint.keep");
        }
        CheckpointCatalog catalog = CheckpointLocation.catalog(run);
        for (int back = 1; back < last.count(); back++) {
            add(Path.of(catalog.open(steps.get(steps.size() - back)).name()), base, true);
        }
    }

    /**
     * Adds any model.
     *
     * @param base replaces its base model if it is an adapter, or null
     * @throws IllegalArgumentException if it has other shapes or another tokenizer
     */
    void add(Path path, Path base) throws IOException {
        oneRun = false;
        add(path, base != null && ModelFolder.isAdapter(path) ? base : null, false);
    }

    private void add(Path path, Path base, boolean sameRun) throws IOException {
        ModelFolder other = ModelFolder.open(path, base);
        // Holding only an adapter's base lets the garbage collector free its matrices.
        opened.add(other.source() instanceof AdaptedModel adapted ? adapted.base() : other);
        other.notes().forEach(log);
        requireSameShapes(other);
        WeightSource weights = other.source() instanceof AdaptedModel adapted
                ? new SpilledAdapter(adapted, scratch.resolve("adapter-" + parts.size()))
                : other.source();
        String line = other.provenance();
        if (!sameRun) {
            requireSameTokenizer(other);
            warnOfOtherSettings(other);
            conventions.add(other.name(), parts.size() + 1, ModelConventions.of(other, null));
            line += compareStart(other, weights) + addLicence(other, path);
        }
        Trust state = ExportDetails.trust(other, path, log).orElse(Trust.UNKNOWN);
        boolean isWorse = state.state().compareTo(trust.state()) > 0 || (state.isRevoked() && !trust.isMarked());
        trust = isWorse ? state : trust;
        parts.add(weights);
        partLines.add(line);
    }

    private void requireSameShapes(ModelFolder other) {
        Map<String, String> ours = shapes(first.spec());
        Map<String, String> theirs = shapes(other.spec());
        Optional<String> name = Stream.concat(ours.keySet().stream(), theirs.keySet().stream())
                .filter(each -> !Objects.equals(ours.get(each), theirs.get(each)))
                .findFirst();
        if (name.isPresent()) {
            throw refusal(
                    other,
                    "shapes",
                    name.get() + " is " + ours.getOrDefault(name.get(), "absent") + " in the first and "
                            + theirs.getOrDefault(name.get(), "absent") + " in the second");
        }
    }

    private static Map<String, String> shapes(ModelSpec spec) {
        Map<String, String> shapes = new LinkedHashMap<>();
        ParameterTable.of(spec)
                .parameters()
                .forEach(each -> shapes.put(each.name(), each.shape().toString()));
        return shapes;
    }

    private void requireSameTokenizer(ModelFolder other) throws IOException {
        boolean recorded =
                first.tokenizerDigest().isPresent() && other.tokenizerDigest().isPresent();
        if (recorded && first.tokenizerDigest().equals(other.tokenizerDigest())) {
            return;
        }
        if (tokenizer.isPresent() && other.tokenizer().isPresent()) {
            Optional<String> difference = TokenizerDifference.between(
                    tokenizer.get(), other.tokenizer().get());
            if (difference.isPresent()) {
                throw refusal(other, "tokenizers", difference.get());
            }
        } else if (recorded) {
            throw refusal(other, "tokenizers", "their checkpoints record different digests");
        } else if (tokenizer.isPresent() && other.tokenizerDigest().isPresent()) {
            other.checkTokenizer(tokenizer.get());
        } else if (tokenizer.isPresent() || other.tokenizer().isPresent()) {
            log.accept("warning: " + (tokenizer.isPresent() ? other : first).name()
                    + " has no tokenizer, so it is assumed to have that of the other models");
        }
    }

    private IllegalArgumentException refusal(ModelFolder other, String subject, String difference) {
        return new IllegalArgumentException(both(other) + " cannot be averaged, because they have different " + subject
                + ": " + difference + ". Average models that were trained from the same start");
    }

    private String both(ModelFolder other) {
        return first.name() + " and " + other.name();
    }

    private void warnOfOtherSettings(ModelFolder other) {
        ObjectNode ours = ModelFamilies.of(first.spec()).exportConfig(first.spec());
        ObjectNode theirs = ModelFamilies.of(other.spec()).exportConfig(other.spec());
        Set<String> keys = new TreeSet<>();
        ours.fieldNames().forEachRemaining(keys::add);
        theirs.fieldNames().forEachRemaining(keys::add);
        keys.removeIf(key -> HARMLESS_KEYS.contains(key) || ours.path(key).equals(theirs.path(key)));
        if (!keys.isEmpty()) {
            log.accept("warning: the configurations of " + both(other) + " differ in " + String.join(", ", keys)
                    + ". The export has that of the first");
        }
    }

    /** Warns if the models share no start, and returns the remark for the model card. */
    private String compareStart(ModelFolder other, WeightSource weights) throws IOException {
        CommonStart start = CommonStart.measure(ParameterTable.of(first.spec()), first.source(), weights);
        if (!start.isAbsent()) {
            return "";
        }
        log.accept(String.format(
                Locale.ROOT,
                "warning: %s seem to share no start, because the correlation of their weights is only %.3f. The mean"
                        + " of unrelated models is usually useless: average models that were trained from the same start",
                both(other),
                start.correlation()));
        return ", which seems to share no start with part 1";
    }

    /** Adds a model's licence files, and returns the remark for the model card if it states another licence. */
    private String addLicence(ModelFolder other, Path path) throws IOException {
        ModelLicence theirs = ExportDetails.licence(
                other,
                path,
                note -> log.accept("warning: the licence of " + other.name()
                        + " was not found: add it before you publish the mean"));
        licence = licence.with(theirs, "PART" + (parts.size() + 1) + "_");
        Optional<String> name = licenceName(theirs);
        if (name.isEmpty() || name.equals(licenceName(licence))) {
            return "";
        }
        String shown = TokenizerDifference.quoted(name.get());
        log.accept("warning: " + other.name() + " has another licence, " + shown + ", whose terms also apply");
        return ", under the licence " + shown;
    }

    private static Optional<String> licenceName(ModelLicence licence) {
        return licence.value("license_name").or(() -> licence.value("license"));
    }

    /**
     * Returns the mean. Checkpoints of one run keep the provenance of the newest, so that later verdicts on the run
     * reach the export. The trust of any other mean must not be derived from one of its runs.
     */
    ModelFolder mean() {
        return first.derive(
                first.spec(), new MeanWeights(parts), oneRun ? first.provenance() : "weights of several models");
    }

    /** Returns the conventions of the mean, and warns if the parts have different chat templates. */
    ModelConventions conventions() throws IOException {
        return conventions.unite(log);
    }

    ModelLicence licence() {
        return licence;
    }

    /** The worst state of the parts. A model that no known run has trained is unchecked. */
    Trust trust() {
        return trust;
    }

    /** The lines for the model card. */
    List<String> description() {
        List<String> lines = new ArrayList<>();
        lines.add("averaged: the mean of " + parts.size() + (parts.size() == 1 ? " model" : " models")
                + ", with everything but the text model's weights from part 1"
                + (conventions.leadingPart() == 1 ? "" : ", and the chat format of part " + conventions.leadingPart()));
        for (String line : partLines) {
            lines.add("part " + lines.size() + ": " + line.replaceAll("\\p{Cc}", "?"));
        }
        return lines;
    }

    @Override
    public void close() throws IOException {
        for (Closeable model : opened) {
            model.close();
        }
    }
}
