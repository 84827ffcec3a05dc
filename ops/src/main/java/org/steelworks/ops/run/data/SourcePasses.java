package org.steelworks.ops.run.data;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.steelworks.core.s3.S3Cache;
import org.steelworks.data.finetune.row.InputReport;

/** The number of passes (epochs) that a run makes through each source of its training data. */
public record SourcePasses(List<Passes> sources) {
    /** The minimum number of epochs for a repetition warning. */
    private static final double WARN_MIN_PASSES = 2;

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
            path = S3Cache.ofProcess().name(path);
        }
    }

    public SourcePasses {
        sources = List.copyOf(sources);
    }

    /** Computes the epochs per source for a run that mixes the sources by weight. */
    public static SourcePasses of(long steps, int batch, List<Source> sources) {
        double perWeight = (double) steps
                * batch
                / sources.stream().mapToDouble(Source::weight).sum();
        return new SourcePasses(sources.stream()
                .map(source -> new Passes(
                        source.path(),
                        source.samples(),
                        source.samples() == 0 ? 0 : perWeight * source.weight() / source.samples()))
                .toList());
    }

    /** Returns a display line for each source whose epoch count is known. */
    public List<String> lines() {
        return sources.stream()
                .filter(source -> source.passes() > 0)
                .map(source -> number(source.passes()) + " passes through " + InputReport.visible(source.path())
                        + (source.samples() == 0
                                ? ""
                                : String.format(
                                        Locale.ROOT,
                                        source.samples() == 1 ? " (%,d sample)" : " (%,d samples)",
                                        source.samples())))
                .toList();
    }

    /** A warning for each source that is repeated far more than the others. */
    public List<String> warnings() {
        long samples = sources.stream().mapToLong(Passes::samples).sum();
        double drawn = sources.stream()
                .mapToDouble(source -> source.passes() * source.samples())
                .sum();
        List<String> warnings = new ArrayList<>();
        for (Passes source : sources) {
            if (source.passes() < WARN_MIN_PASSES || source.samples() == samples) {
                continue;
            }
            double others = (drawn - source.passes() * source.samples()) / (samples - source.samples());
            if (source.passes() >= WARN_MIN_RATIO * others) {
                warnings.add("warning: data.train: " + InputReport.visible(source.path())
                        + " is repeated far more than the other sources (" + number(source.passes())
                        + " passes against " + number(others)
                        + "), so the model may memorize it. Lower its weight, which sets its share of the samples");
            }
        }
        return warnings;
    }

    private static String number(double passes) {
        return String.format(Locale.ROOT, passes < 0.01 ? "%.2g" : "%,.2f", passes);
    }
}
