import java.lang.reflect.Constructor;
import java.lang.reflect.Method;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.steelworks.gpu.generate.Sampling;
import org.steelworks.gpu.generate.SamplingRule;
import org.steelworks.gpu.tensor.PartThreads;

/**
 * Times the sampling of 128 rows of 152,000 logits with top-p, beside an earlier build that samples on one thread.
 *
 * <p>java -cp CLASS_PATH bench/SamplingSpeed.java THREADS EARLIER_CLASS_PATH
 */
final class SamplingSpeed {
    private static final int ROWS = 128;
    private static final int VOCABULARY = 152_000;
    private static final int ROUNDS = 5;
    private static final int WARM_UP_ROWS = 3000;
    private static final double TOP_P = 0.95;

    public static void main(String[] arguments) throws Exception {
        List<URL> urls = new ArrayList<>();
        for (String entry : arguments[1].split(":")) {
            urls.add(Path.of(entry).toUri().toURL());
        }
        ClassLoader earlier = new URLClassLoader(urls.toArray(URL[]::new), null);
        Class<?> settings = earlier.loadClass(Sampling.class.getName());
        Constructor<?> newSettings =
                settings.getConstructor(double.class, int.class, double.class, double.class, long.class);
        Method next = earlier.loadClass(SamplingRule.class.getName())
                .getMethod("next", float[].class, int[].class, settings, int.class);
        try (PartThreads threads = new PartThreads("sampler", Integer.parseInt(arguments[0]))) {
            warmUp();
            for (double[] shape : new double[][] {{3, 1}, {3, 0.7}, {1, 1}}) {
                float[][] logits = logits(shape[0]);
                double temperature = shape[1];
                int[][] tokens = new int[2][ROWS];
                double[][] seconds = new double[2][ROUNDS];
                for (int round = 0; round < ROUNDS; round++) {
                    int position = round;
                    long startNs = System.nanoTime();
                    for (int row = 0; row < ROWS; row++) {
                        Object sampling = newSettings.newInstance(temperature, 0, TOP_P, 1, row);
                        tokens[0][row] = (int) next.invoke(null, logits[row], new int[round], sampling, round);
                    }
                    long middleNs = System.nanoTime();
                    threads.run(
                            ROWS,
                            row -> tokens[1][row] = SamplingRule.next(
                                    logits[row],
                                    new int[position],
                                    new Sampling(temperature, 0, TOP_P, 1, row),
                                    position),
                            row -> {});
                    seconds[0][round] = (middleNs - startNs) / 1e9;
                    seconds[1][round] = (System.nanoTime() - middleNs) / 1e9;
                    if (!Arrays.equals(tokens[0], tokens[1])) {
                        throw new IllegalStateException("the builds sample different tokens");
                    }
                }
                System.out.printf(
                        "deviation %.0f, temperature %.1f: earlier %.0f ms, now %.0f ms, %.2f times as fast%n",
                        shape[0],
                        temperature,
                        1e3 * median(seconds[0]),
                        1e3 * median(seconds[1]),
                        median(seconds[0]) / median(seconds[1]));
            }
        }
    }

    /** A process compiles its vector loops once it has sampled about a thousand rows. */
    private static void warmUp() {
        float[] row = logits(1)[0];
        for (int seed = 0; seed < WARM_UP_ROWS; seed++) {
            SamplingRule.next(row, new int[0], new Sampling(1, 0, TOP_P, 1, seed), 0);
        }
    }

    private static float[][] logits(double deviation) {
        Random random = new Random(1);
        float[][] logits = new float[ROWS][VOCABULARY];
        for (float[] row : logits) {
            for (int i = 0; i < row.length; i++) {
                row[i] = (float) (deviation * random.nextGaussian());
            }
        }
        return logits;
    }

    private static double median(double[] values) {
        return Arrays.stream(values).sorted().toArray()[values.length / 2];
    }
}
