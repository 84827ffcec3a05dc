package org.steelworks.ops.run.finetune;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import org.steelworks.checkpoint.huggingface.InferenceDefaults;
import org.steelworks.checkpoint.huggingface.ModelCard;
import org.steelworks.checkpoint.huggingface.ModelExport;
import org.steelworks.checkpoint.huggingface.ModelLicence;
import org.steelworks.core.digest.Digest128;
import org.steelworks.core.digest.DigestStream;
import org.steelworks.core.example.RowScorer;
import org.steelworks.core.io.Disk;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.core.tensor.DType;
import org.steelworks.data.finetune.example.RowsReport;
import org.steelworks.eval.inference.ModelFolder;

/**
 * Adds the reference model's log-probabilities to the rows of a DPO run. A CPU run computes them in this process. A GPU
 * run encodes its examples twice: first to list the pairs for the GPU nodes, and then with their scores. Blocks on disk
 * I/O.
 */
public final class ReferencePass {
    /** The working folder within the run folder. It exists until the rows are written. */
    static final String FOLDER = "reference.pass";

    private static final String SCORES = "scores";

    /**
     * The input for the GPU nodes.
     *
     * @param model a Hugging Face folder
     * @param file the tokens of all pairs, which have equal length
     * @param digest the digest of that file
     */
    public record Pairs(Path model, Path file, long count, Digest128 digest) {
        /** The path of the pairs' {@link ScoreFile}. */
        public Path scores() {
            return file.resolveSibling(SCORES);
        }
    }

    /** Pairs whose scores have all been saved in their {@link ScoreFile} under {@code key}. */
    public record Scored(Pairs pairs, Digest128 key) {}

    /** Thrown if GPU nodes must score these pairs before the training rows can be written. */
    public static final class ScoresMissing extends IOException {
        private static final long serialVersionUID = 1L;

        private final transient Pairs pairs;

        ScoresMissing(Pairs pairs) {
            super("the reference model has not scored " + pairs.file() + " yet");
            this.pairs = pairs;
        }

        public Pairs pairs() {
            return pairs;
        }
    }

    /** Encodes the examples into a folder. */
    interface Encoding {
        RowsReport encodeTo(Path out, RowScorer reference) throws IOException;
    }

    private final Path folder;
    private final Encoding encoding;

    ReferencePass(Path run, Encoding encoding) throws IOException {
        this.folder = Disk.createFolders(run.resolve(FOLDER));
        this.encoding = encoding;
    }

    /** @param scored null before the GPU nodes have scored the pairs */
    RowsReport write(ReferenceScorer.Settings settings, Path model, Scored scored, Path out) throws IOException {
        if (scored != null) {
            return writeScored(scored, out);
        }
        if (settings.device() == TrainSpec.Device.CUDA) {
            throw new ScoresMissing(writePairsFile(model));
        }
        try (ReferenceScorer reference = new ReferenceScorer(settings, model);
                CachingPairScorer scores =
                        new CachingPairScorer(folder.resolve(SCORES), reference, reference.identity())) {
            return encoding.encodeTo(out, scores);
        }
    }

    private Pairs writePairsFile(Path model) throws IOException {
        // standby nodes do not copy .tmp files
        Path file = folder.resolve("pairs.tmp");
        Path unscored = folder.resolve("rows.tmp");
        Disk.delete(file);
        Disk.delete(unscored);
        DigestStream digest = new DigestStream();
        try (FileChannel out = FileChannel.open(file, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE)) {
            PairScorer pairWriter = new PairScorer() {
                @Override
                double[] scorePair(long pairIndex, int[] tokens) throws IOException {
                    digest.put(bytes(tokens));
                    Disk.write(out, bytes(tokens));
                    return new double[2];
                }
            };
            encoding.encodeTo(Files.createDirectory(unscored), pairWriter);
            Disk.delete(unscored);
            return new Pairs(selfContainedModel(model), file, pairWriter.pairCount(), digest.digest());
        }
    }

    /**
     * Returns the model as a self-contained folder for other nodes. A checkpoint or adapter is exported in fp32,
     * without rounding.
     */
    private Path selfContainedModel(Path model) throws IOException {
        if (InitialWeights.isWholeModel(model)) {
            return model;
        }
        Path exports = folder.resolve("export.tmp");
        Disk.delete(exports);
        Path copy = Files.createDirectory(exports).resolve("model");
        try (ModelFolder opened = ModelFolder.open(model)) {
            ModelCard card = new ModelCard("reference", List.of(opened.provenance()), List.of(), ModelLicence.NONE);
            new ModelExport(
                            new ModelExport.Settings(DType.F32, ModelExport.DEFAULT_SHARD_BYTES, null, card),
                            InferenceDefaults.PRETRAINED)
                    .export(opened.spec(), opened.source(), copy);
        }
        return copy;
    }

    private RowsReport writeScored(Scored scored, Path out) throws IOException {
        DigestStream digest = new DigestStream();
        try (ScoreFile file = new ScoreFile(scored.pairs().scores())) {
            RowsReport rows = encoding.encodeTo(out, new PairScorer() {
                @Override
                double[] scorePair(long pairIndex, int[] tokens) throws IOException {
                    digest.put(bytes(tokens));
                    return pairIndex >= scored.pairs().count()
                            ? new double[2]
                            : file.get(pairIndex, scored.key())
                                    .orElseThrow(
                                            () -> new IOException(scored.pairs().scores() + " is damaged"));
                }
            });
            if (!digest.digest().equals(scored.pairs().digest())) {
                throw new IOException("the example files changed while the reference model scored them:"
                        + " resume the run to score them again");
            }
            return rows;
        }
    }
}
