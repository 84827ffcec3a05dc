package org.steelworks.ops.tuning;

import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.OptionalLong;
import java.util.stream.Stream;
import org.steelworks.core.spec.ExamplesSpec;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.data.encoding.Encoding;
import org.steelworks.data.example.ExampleRows;
import org.steelworks.data.raw.Container;
import org.steelworks.data.raw.RawFile;
import org.steelworks.data.raw.RawFormat;
import org.steelworks.data.raw.ReadingRules;

/** How long a fine-tuning run will be, before its examples are rows. Blocks on the disk. */
public final class ExampleCount {
    private ExampleCount() {}

    /**
     * The run with the steps that follow from its passes if every line of its files is an example; as it is where the recipe gives the
     * steps, and where files hold something else than lines.
     */
    public static RunSpec counted(RunSpec spec) throws IOException {
        if (!spec.kind().tunes() || spec.examples().epochs() == 0) {
            return spec;
        }
        OptionalLong lines = lines(spec.examples());
        if (lines.isEmpty()) {
            return spec;
        }
        long learnt = Math.round(lines.getAsLong() * (1 - spec.examples().validationShare()));
        return spec.withSteps(TuningRun.steps(spec.train(), spec.examples(), learnt));
    }

    /**
     * The steps of a training run if every row of its files is an example, where they are fewer than a limit. Reads no more rows
     * than that takes.
     */
    public static OptionalLong stepsBelow(RunSpec spec, long limit) throws IOException {
        long steps = spec.train().steps();
        ExamplesSpec examples = spec.examples();
        if (examples != null && examples.epochs() > 0) {
            double learnt = 1 - examples.validationShare();
            long enough = (long) Math.ceil((double) limit * spec.train().globalBatch() / examples.epochs() / learnt);
            long rows = ExampleRows.count(examples.train(), enough);
            steps = rows < enough ? TuningRun.steps(spec.train(), examples, Math.round(rows * learnt)) : limit;
        }
        return steps < limit ? OptionalLong.of(steps) : OptionalLong.empty();
    }

    private static OptionalLong lines(ExamplesSpec examples) throws IOException {
        long lines = 0;
        for (ExamplesSpec.Source source : examples.train()) {
            Path path = Path.of(source.path());
            if (!Files.exists(path)) {
                return OptionalLong.empty();
            }
            try (Stream<Path> files = Files.walk(path)) {
                List<Path> all = files.filter(Files::isRegularFile).toList();
                for (Path file : all) {
                    String name = file.getFileName().toString();
                    Container container =
                            Container.of(name, file, RawFormat.AUTO, Encoding.UTF_8, ReadingRules.CORRECTED);
                    if (container != Container.LINES) {
                        return OptionalLong.empty();
                    }
                    lines += lines(name, file);
                }
            }
        }
        return OptionalLong.of(lines);
    }

    /** Those with something in them. */
    private static long lines(String name, Path file) throws IOException {
        long lines = 0;
        boolean blank = true;
        try (InputStream in = new BufferedInputStream(RawFile.unpacked(name, RawFile.open(file, 0)))) {
            for (int b = in.read(); b >= 0; b = in.read()) {
                if (b == '\n') {
                    blank = true;
                } else if (blank && b > ' ') {
                    blank = false;
                    lines++;
                }
            }
        }
        return lines;
    }
}
