package org.steelworks.ops.run.trust;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.steelworks.checkpoint.catalog.CheckpointCatalog;
import org.steelworks.checkpoint.catalog.CheckpointFolder;
import org.steelworks.checkpoint.catalog.CheckpointLocation;
import org.steelworks.checkpoint.format.FormatException;
import org.steelworks.checkpoint.huggingface.ModelKind;
import org.steelworks.checkpoint.huggingface.ModelLicence;
import org.steelworks.core.device.DeviceHistory;
import org.steelworks.core.device.Trust;
import org.steelworks.core.device.Work;
import org.steelworks.core.hub.StepName;
import org.steelworks.core.io.Futures;
import org.steelworks.core.reason.Reason;
import org.steelworks.ops.run.files.AuditFile;
import org.steelworks.ops.run.folder.RunFolder;
import org.steelworks.ops.run.recipe.FolderRecipe;

/**
 * The step of a run that a stored model has the weights of. Blocks on disk I/O.
 *
 * @param run the run's folder, or the model's own folder if the run is not known
 * @param doubt why this copy of the weights is doubtful whatever the run's record says now, or empty
 */
public record ModelTrust(Path run, long step, String doubt) {
    private static final int MAX_CARD_BYTES = 1 << 20;
    private static final Pattern CARD_STEP = Pattern.compile("(?m)^- step ([0-9]{1,18}) of recipe ([\\w-]+)");
    private static final Pattern CARD_CHAPTER = Pattern.compile("(?m)^- chapter ([0-9]{1,18}) of its run began");
    private static final String TEACHER_PREFIX = "its teacher ";
    private static final String ADVICE = ": use the model of the repaired run instead";

    /** Returns the state of a step of a run. A record that cannot be read makes every step doubtful. */
    public static Trust at(Path run, long step) {
        return new ModelTrust(run, step, "").trust();
    }

    /**
     * Finds the origin of a run's newest checkpoint, a checkpoint, {@code RUN@STEP} or an export. Returns empty for a
     * model from elsewhere, and for a path without a model.
     */
    public static Optional<ModelTrust> of(Path model) throws IOException {
        Optional<StepName> name = StepName.of(model);
        if (name.isPresent()) {
            return Optional.of(
                    new ModelTrust(RunFolder.of(name.get().run()), name.get().step(), ""));
        }
        if (ModelKind.of(model).hasConfiguration()) {
            return ofExport(model.toAbsolutePath().normalize());
        }
        try {
            return Optional.of(of(CheckpointLocation.findUnverified(model).checkpoint()));
        } catch (NoSuchFileException | FormatException noCheckpoint) {
            return Optional.empty();
        }
    }

    /** A rollback keeps the doubtful checkpoints under another name, and the run's record no longer describes them. */
    public static ModelTrust of(CheckpointFolder checkpoint) {
        Path folder = Path.of(checkpoint.name());
        boolean setAside = String.valueOf(folder.getFileName()).contains(CheckpointCatalog.QUARANTINE_SUFFIX);
        return new ModelTrust(
                RunFolder.of(folder),
                checkpoint.manifest().facts().step(),
                setAside ? "a rollback has set this checkpoint aside" + ADVICE : "");
    }

    /** Returns the warning about a doubtful or revoked model, and otherwise empty. */
    public static Optional<String> warning(Path model) throws IOException {
        return of(model).flatMap(origin -> TrustText.warning(model, origin.trust()));
    }

    /** An export names its step in its model card. Inside the folder of its run, it also learns of later verdicts. */
    private static Optional<ModelTrust> ofExport(Path folder) throws IOException {
        String card = readCard(folder);
        Matcher origin = CARD_STEP.matcher(card);
        boolean hasStep = origin.find();
        long step = hasStep ? Long.parseLong(origin.group(1)) : 1;
        if (states(card, Trust.State.DOUBTFUL)) {
            return Optional.of(
                    new ModelTrust(folder, step, "its model card says that the weights may be wrong" + ADVICE));
        }
        if (!hasStep) {
            return Optional.empty();
        }
        Path run = RunFolder.of(folder);
        if (!origin.group(2).equals(FolderRecipe.digest(run))) {
            return Optional.empty();
        }
        long chapter = CARD_CHAPTER
                .matcher(card)
                .results()
                .mapToLong(line -> Long.parseLong(line.group(1)))
                .max()
                .orElse(1);
        return Optional.of(new ModelTrust(run, step, "").copiedIn(chapter));
    }

    /** Returns an empty string for a folder without a model card. */
    private static String readCard(Path folder) throws IOException {
        Path file = folder.resolve(ModelLicence.CARD);
        if (!Files.isRegularFile(file)) {
            return "";
        }
        try (InputStream in = Files.newInputStream(file)) {
            return new String(in.readNBytes(MAX_CARD_BYTES), StandardCharsets.UTF_8);
        }
    }

    private static boolean states(String card, Trust.State state) {
        return card.contains("\n- " + TrustText.CARD_PREFIX + state.key());
    }

    /**
     * Returns the start for an export whose run is not known, such as a mean of several runs, if its card has a state. The
     * card names no device, so any finding revokes its audits.
     */
    private static Optional<DeviceHistory.Start> statedStart(String model, String name) throws IOException {
        String card = readCard(Path.of(model));
        Matcher origin = CARD_STEP.matcher(card);
        long step = origin.find() ? Math.max(1, Long.parseLong(origin.group(1))) : 1;
        return Stream.of(Trust.State.UNCHECKED, Trust.State.AUDITED)
                .filter(state -> states(card, state))
                .findFirst()
                .map(state -> new DeviceHistory.Start(name, step, List.of(Work.ofUnknownWorkers(step, state))));
    }

    /** Returns the origin of weights that were copied or loaded in a chapter. A repair since then has not changed them. */
    public ModelTrust copiedIn(long chapter) {
        try {
            boolean repaired = AuditFile.read(run).supersededGeneration() > 0
                    && CheckpointLocation.chapters(run).stream()
                            .anyMatch(later -> later.number() > chapter && later.step() < step);
            return repaired
                    ? new ModelTrust(
                            run,
                            step,
                            "the run has rolled back step " + step + " since these weights were taken" + ADVICE)
                    : this;
        } catch (IOException | FormatException e) {
            return new ModelTrust(run, step, unreadable(e));
        }
    }

    public Trust trust() {
        try {
            return doubt.isEmpty() ? AuditFile.read(run).trustAt(step) : doubtful(doubt);
        } catch (IOException e) {
            return doubtful(unreadable(e));
        }
    }

    private static String unreadable(Exception failure) {
        return "the run's records cannot be read: " + Futures.message(failure);
    }

    private static Trust doubtful(String reason) {
        return new Trust(Trust.State.DOUBTFUL, Reason.plain(reason), 0, false, List.of());
    }

    /**
     * Makes a run that has not started inherit the state of its initial weights.
     *
     * @param init the run's {@code model.init}, or null
     * @throws IOException if the record of their run cannot be read
     */
    public static void inherit(@Nullable String init, Path dir) throws IOException {
        Optional<ModelTrust> found = init == null ? Optional.empty() : of(Path.of(init));
        if (found.isEmpty()) {
            Optional<DeviceHistory.Start> stated = init == null ? Optional.empty() : statedStart(init, init);
            if (stated.isPresent()) {
                AuditFile.inherit(stated.get(), dir);
            } else if (AuditFile.read(dir).devices().start() != null) {
                // An earlier attempt had other weights.
                Files.delete(dir.resolve(AuditFile.FILE));
            }
            return;
        }
        ModelTrust origin = found.get();
        if (origin.doubt.isEmpty()) {
            AuditFile.inherit(origin.run, origin.step, dir);
        } else {
            AuditFile.inherit(origin.spoiledStart(String.valueOf(init)), dir);
        }
    }

    /** Makes a run that has not started depend on the state of its teacher too, besides what it has inherited. */
    public static void inheritFromTeacher(String teacher, Path dir) throws IOException {
        Optional<ModelTrust> found = of(Path.of(teacher));
        if (found.isPresent()) {
            ModelTrust origin = found.get();
            AuditFile.addStart(
                    origin.doubt.isEmpty()
                            ? AuditFile.startFrom(origin.run, TEACHER_PREFIX + origin.run, origin.step)
                            : origin.spoiledStart(TEACHER_PREFIX + teacher),
                    dir);
            return;
        }
        Optional<DeviceHistory.Start> stated = statedStart(teacher, TEACHER_PREFIX + teacher);
        if (stated.isPresent()) {
            AuditFile.addStart(stated.get(), dir);
        }
    }

    private DeviceHistory.Start spoiledStart(String name) {
        return new DeviceHistory.Start(name, step, List.of(Work.undated("its workers", 1, step, Trust.State.DOUBTFUL)));
    }
}
