package org.steelworks.ops.run.data;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.steelworks.core.s3.S3Cache;
import org.steelworks.data.finetune.row.InputReport;
import org.steelworks.data.finetune.row.ReportLine;

/** The number of passes (epochs) that a run makes through each source of its training data. */
public record SourceEpochs(List<Passes> sources) {
    /** The minimum number of epochs for a repetition warning. */
    private static final double WARN_MIN_EPOCHS = 2;

    /** For a warning, a source must also have at least this many times the epochs of the other sources combined. */
    private static final double WARN_MIN_RATIO = 4;

    /**
     * An entry of {@code data.train}.
     *
     * @param samples the number of blocks, rows, pairs or prompts, or 0 if unknown
     */
    public record Source(String path, double weight, long samples) {}

    /**
     * The number of epochs over one source.
     *
     * @param samples the source's size, or 0 if unknown
     * @param passes the number of epochs, or 0 if unknown
     */
    public record Passes(String path, long samples, double passes) {
        public Passes {
            path = S3Cache.fromEnvironment().toPortableName(path);
        }
    }

    public SourceEpochs {
        sources = List.copyOf(sources);
    }

    /** Computes the epochs per source for a run that mixes the sources by weight. */
    public static SourceEpochs of(long steps, int globalBatch, List<Source> sources) {
        double samplesPerUnitWeight = (double) steps
                * globalBatch
                / sources.stream().mapToDouble(Source::weight).sum();
        return new SourceEpochs(sources.stream()
                .map(source -> new Passes(
                        source.path(),
                        source.samples(),
                        source.samples() == 0 ? 0 : samplesPerUnitWeight * source.weight() / source.samples()))
                .toList());
    }

    /** Returns a display line for each source whose epoch count is known. */
    public List<String> lines() {
        return sources.stream()
                .filter(source -> source.passes() > 0)
                .map(source -> formatEpochs(source.passes()) + " passes through "
                        + InputReport.escapeControlCharacters(source.path())
                        + (source.samples() == 0
                                ? ""
                                : String.format(
                                        Locale.ROOT,
                                        source.samples() == 1 ? " (%,d sample)" : " (%,d samples)",
                                        source.samples())))
                .toList();
    }

    /** A warning for each source that is repeated far more than the others. */
    public List<ReportLine> warnings() {
        long samples = sources.stream().mapToLong(Passes::samples).sum();
        double totalSamplesDrawn = sources.stream()
                .mapToDouble(source -> source.passes() * source.samples())
                .sum();
        List<ReportLine> warnings = new ArrayList<>();
        for (Passes source : sources) {
            if (source.passes() < WARN_MIN_EPOCHS || source.samples() == samples) {
                continue;
            }
            double otherSourcesEpochs =
                    (totalSamplesDrawn - source.passes() * source.samples()) / (samples - source.samples());
            if (source.passes() >= WARN_MIN_RATIO * otherSourcesEpochs) {
                warnings.add(ReportLine.warning("data.train: " + InputReport.escapeControlCharacters(source.path())
                        + " is repeated far more than the other sources (" + formatEpochs(source.passes())
                        + " passes against " + formatEpochs(otherSourcesEpochs)
                        + "), so the model may memorize it. Lower its weight, which sets its share of the samples"));
            }
        }
        return warnings;
    }

    private static String formatEpochs(double passes) {
        return String.format(Locale.ROOT, passes < 0.01 ? "%.2g" : "%,.2f", passes);
    }
}
