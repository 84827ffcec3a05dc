package org.steelworks.ops.transfer.download;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.steelworks.checkpoint.catalog.CheckpointFolder;
import org.steelworks.checkpoint.catalog.CheckpointLocation;
import org.steelworks.checkpoint.catalog.NewerCopy;
import org.steelworks.checkpoint.format.FormatException;
import org.steelworks.checkpoint.format.StatePart;
import org.steelworks.checkpoint.gguf.GgufExport;
import org.steelworks.checkpoint.huggingface.AdaptedModel;
import org.steelworks.checkpoint.huggingface.ExportFile;
import org.steelworks.checkpoint.huggingface.InitialModelOrigin;
import org.steelworks.checkpoint.huggingface.MergedAdapterFile;
import org.steelworks.checkpoint.huggingface.ModelExport;
import org.steelworks.checkpoint.huggingface.ModelLicence;
import org.steelworks.checkpoint.huggingface.SourceFolder;
import org.steelworks.checkpoint.huggingface.TokenizerFiles;
import org.steelworks.checkpoint.huggingface.WeightSource;
import org.steelworks.checkpoint.ledger.StepLedgerFile;
import org.steelworks.core.device.Trust;
import org.steelworks.core.digest.Digest128;
import org.steelworks.core.recipe.RunInputCopies;
import org.steelworks.core.spec.RunKind;
import org.steelworks.core.tensor.DType;
import org.steelworks.eval.inference.ModelConventions;
import org.steelworks.eval.inference.ModelFolder;
import org.steelworks.ops.remote.hub.RecordedModels;
import org.steelworks.ops.run.export.ExportDetails;
import org.steelworks.ops.run.export.GgufFiles;
import org.steelworks.ops.run.export.RunSource;
import org.steelworks.ops.run.files.AuditFile;
import org.steelworks.ops.run.folder.RunFolder;
import org.steelworks.ops.run.start.RunLicence;
import org.steelworks.ops.run.start.RunTokenizer;
import org.steelworks.ops.run.trust.ModelTrust;
import org.steelworks.ops.run.trust.TrustText;
import org.steelworks.ops.transfer.download.DownloadProtocol.Cause;
import org.steelworks.ops.transfer.download.DownloadProtocol.Form;
import org.steelworks.ops.transfer.download.DownloadProtocol.Gguf;

/**
 * The export of a run's checkpoint.
 *
 * @param title the model card's title
 * @param wantedStep the checkpoint's step, or null for the newest or the best
 * @param damaged see {@link DamagedCheckpoints#faults}
 * @param confined whether a missing base model is fetched without the node's hub token
 */
record ModelFiles(
        String title, DType dtype, Long wantedStep, Form form, Map<String, String> damaged, boolean confined) {
    /** Adds the export under the folder {@code archiveDir}. Adds nothing if the run has no checkpoint. */
    void addTo(ArchiveContents contents, String archiveDir, JobFolder run, RunKind kind) throws IOException {
        try {
            NewerCopy.requireCurrent(run.root());
        } catch (NewerCopy.Behind e) {
            throw new DownloadRefusal(Cause.UNREADABLE, e.getMessage(), "steel status shows the control nodes");
        }
        Path checkpoints = run.configured("/checkpoint/dir", CheckpointLocation.FOLDER);
        run.resolve(StepLedgerFile.FILE);
        // given the run's folder, the search also skips checkpoints that a later chapter superseded
        Path searchRoot = checkpoints.equals(run.resolve(CheckpointLocation.FOLDER)) ? run.root() : checkpoints;
        while (Files.isDirectory(checkpoints)) {
            run.files(checkpoints, 2);
            List<String> namesBeforeSearch = JobFolder.names(checkpoints);
            CheckpointLocation.SearchResult found = null;
            ModelFolder model;
            try {
                found = form.best()
                        ? BestCheckpoint.find(run, kind, searchRoot, this::knownFault)
                        : CheckpointLocation.newest(
                                searchRoot, step -> wantedStep == null || step == wantedStep, this::knownFault);
                new RecordedModels(confined).fetch(RecordedModels.missingBase(searchRoot), note -> {});
                model = contents.keepOpen(ModelFolder.openVerifying(found));
            } catch (NoSuchFileException | FormatException e) {
                if (!namesBeforeSearch.equals(JobFolder.names(checkpoints))) {
                    // the run replaced its checkpoint during the search
                    continue;
                }
                // If a checkpoint was found, some other file is missing, such as an adapter's base model.
                if (e instanceof FormatException || found != null) {
                    throw e;
                }
                return;
            }
            add(contents, archiveDir, run, model, found.checkpoint());
            return;
        }
    }

    private String knownFault(CheckpointFolder checkpoint) {
        return damaged.get(identity(checkpoint));
    }

    private void add(
            ArchiveContents contents, String archiveDir, JobFolder run, ModelFolder model, CheckpointFolder checkpoint)
            throws IOException {
        model.notes().forEach(note -> contents.note(archiveDir + ": " + note));
        long step = checkpoint.manifest().facts().step();
        contents.note(archiveDir + DownloadProtocol.stepNote(step));
        run.resolve(AuditFile.FILE);
        Trust trust = ModelTrust.at(run.root(), step);
        Optional<String> warning = archiveDir.contains("/")
                ? TrustText.warning(archiveDir, trust)
                : TrustText.jobWarning(archiveDir, trust);
        if (trust.isDoubtful() && !form.allowsDoubtful()) {
            throw new DownloadRefusal(
                    Cause.UNREADABLE,
                    warning.orElseThrow().replaceFirst("^warning: ", ""),
                    "To download it anyway, give --allow-doubtful, or the query parameter allow_doubtful=true");
        }
        warning.ifPresent(contents::warn);
        Path tokenizer = run.resolve(RunTokenizer.FOLDER);
        run.files(tokenizer, 1);

        if (ExportDetails.hasTokenizer(tokenizer)) {
            model.checkTokenizer(tokenizer);

        } else if (form.gguf() != null) {
            throw new DownloadRefusal(
                    Cause.UNREADABLE,
                    "a GGUF file needs a tokenizer, and the folder of job " + archiveDir + " has none",
                    "Download the model as safetensors, and give that folder to steel export --format gguf with --tokenizer");
        } else {
            contents.note(archiveDir + ": the model has no tokenizer, because the job's folder has none");
            tokenizer = null;
        }
        ModelConventions conventions = conventions(contents, archiveDir, run, model);
        run.files(run.resolve(RunLicence.FOLDER), 1);
        run.files(run.resolve(RunInputCopies.TEACHERS), 3);
        ModelLicence licence = RunLicence.insideRun(run.root(), model.spec()).orElseGet(() -> {
            contents.note(archiveDir + ": " + ExportDetails.UNKNOWN_LICENCE);
            return ModelLicence.NONE;
        });
        String identity = identity(checkpoint);
        WeightSource weights = model.source().readingWith((parameter, first, out) -> {
            try {
                model.source().read(parameter, first, out);
            } catch (FormatException e) {
                throw new DamagedCheckpoints.Damage(identity, e);
            }
        });
        if (form.gguf() != null) {
            addGguf(contents, archiveDir, planGguf(model, licence, trust, conventions), weights, identity);
            return;
        }

        ModelExport.Settings settings = new ModelExport.Settings(
                dtype,
                ModelExport.DEFAULT_SHARD_BYTES,
                tokenizer,
                ExportDetails.card(title, licence, Optional.of(trust), model, run.root(), List.of(run.root())));
        Optional<SourceFolder> source = RunSource.find(
                model.source(),
                model.spec(),
                run.root(),
                new RecordedModels(confined).hub(),
                note -> contents.note(archiveDir + ": " + note));
        ModelExport export = new ModelExport(settings, conventions.forExport(), source);
        List<ExportFile> files = form.adapter()
                ? export.adapterFiles(adapterOf(model, archiveDir))
                : export.files(conventions.withTokenIds(model.spec()), weights);
        if (tokenizer != null) {
            List<String> names = files.stream().map(ExportFile::name).toList();
            TokenizerFiles.leftOut(tokenizer, source.map(SourceFolder::folder), names, false)
                    .ifPresent(note -> contents.note(archiveDir + ": " + note));
        }
        for (ExportFile file : files) {
            boolean hasWeights =
                    file.name().endsWith(".safetensors") || file.name().equals(MergedAdapterFile.FILE);
            contents.add(archiveDir, file, hasWeights ? identity : digest(file));
        }
    }

    private static AdaptedModel adapterOf(ModelFolder model, String job) {
        if (model.source() instanceof AdaptedModel adapted) {
            return adapted;
        }
        throw new DownloadRefusal(
                Cause.UNREADABLE, "job " + job + " is not a LoRA run, so it has no adapter", "Leave out --adapter");
    }

    private GgufFiles.Plan planGguf(ModelFolder model, ModelLicence licence, Trust trust, ModelConventions conventions)
            throws IOException {
        if (model.source() instanceof AdaptedModel adapted) {
            // This reads the whole base, which takes longer than a client waits for a block.
            adapted.checkBase();
        }
        Gguf gguf = form.gguf();
        try {
            return GgufFiles.plan(title, licence, Optional.of(trust), model, conventions, gguf.type(), gguf.file());
        } catch (FormatException e) {
            throw noGguf(e);
        }
    }

    private void addGguf(
            ArchiveContents contents, String archiveDir, GgufFiles.Plan plan, WeightSource weights, String identity)
            throws IOException {
        String name = form.gguf().file();
        GgufExport.Streamed gguf = plan.export().stream(weights, name);
        plan.notes(gguf.report()).forEach(note -> contents.note(archiveDir + ": " + note));
        ExportFile file = new ExportFile(name, gguf.file().size(), (position, out) -> {
            try {
                gguf.file().content().read(position, out);
            } catch (FormatException e) {
                throw noGguf(e);
            }
        });
        contents.add(archiveDir, file, identity + " " + gguf.headerDigest().hex());
        String modelfileName = GgufFiles.modelfileNames(name).stream()
                .filter(candidate -> !candidate.equals(name))
                .findFirst()
                .orElseThrow();
        ExportFile modelfile = ExportFile.of(modelfileName, plan.modelfile());
        contents.add(archiveDir, modelfile, digest(modelfile));
    }

    private static DownloadRefusal noGguf(FormatException cause) {
        return new DownloadRefusal(
                Cause.UNREADABLE,
                "the model cannot be written as this GGUF file: " + cause.getMessage(),
                "Without --format gguf, the download is a Hugging Face folder");
    }

    private static ModelConventions conventions(
            ArchiveContents contents, String archiveDir, JobFolder run, ModelFolder model) throws IOException {
        boolean recorded = Files.exists(run.resolve("examples/prompt.json"));
        run.resolve("examples/rows.json");
        run.resolve(RunFolder.RECIPE);
        run.resolve(InitialModelOrigin.FILE);
        run.files(run.resolve(RunInputCopies.INITIAL_MODEL_FOLDER), 1);
        ModelConventions conventions = ModelConventions.insideRun(run.root(), model.spec());
        if (conventions.isFineTuned() && !recorded) {
            contents.note(archiveDir + ": generation_config.json has default settings, because an earlier version of"
                    + " Steelworks did not copy those of the starting model into the job's folder");
        }
        return conventions;
    }

    private static String identity(CheckpointFolder checkpoint) {
        return checkpoint.name() + " "
                + Digest128.combine(checkpoint.manifest().buckets().stream()
                        .map(bucket -> bucket.checksum(StatePart.WEIGHTS))
                        .toList());
    }

    private static String digest(ExportFile file) throws IOException {
        ByteBuffer bytes = ByteBuffer.allocate(Math.toIntExact(file.size()));
        file.content().read(0, bytes);
        return Digest128.of(bytes.flip()).hex();
    }
}
