package org.steelworks.ops.lab.bench;

import static org.steelworks.core.json.Mappers.JSON;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.IntFunction;
import org.steelworks.core.aeron.AeronSettings;
import org.steelworks.core.aeron.MediaDriverOwner;
import org.steelworks.core.aeron.StreamPlan;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.recipe.ModelConfigReader;
import org.steelworks.core.spec.FeedForwardSpec;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.ops.platform.machine.WorkerJvm;

/**
 * Benchmarks the gradient exchange between worker processes on one machine. It uses a node's media driver, and one
 * process per member with the real data plane and reducer.
 *
 * @param mebibytes the gradient size
 * @param members the number of worker processes
 * @param rounds the number of timed rounds. They follow 600 warm-up rounds, which the JIT needs for code that runs only
 *     a few times per round
 */
public record ExchangeBench(int mebibytes, int members, int rounds) {
    private static final int WARM_UP_ROUNDS = 600;
    private static final int HEAP_MB = 256;
    private static final int HIDDEN = 64;

    /**
     * The first member's measurements.
     *
     * @param cpuSeconds its CPU time over all timed rounds, excluding the reducer thread
     * @param bytes the gradient size
     */
    record Sample(List<Double> seconds, double cpuSeconds, long bytes) {
        /** Returns a worker's CPU seconds per gigabyte sent. It receives the same amount in that time. */
        double cpuSecondsPerGigabyte(int members) {
            double sent = 2.0 * (members - 1) / members * bytes * seconds.size();
            return cpuSeconds / (sent / 1e9);
        }

        double gigabytesPerSecond() {
            return bytes / Median.of(seconds).value() / 1e9;
        }
    }

    /** Returns a one-layer model whose vocabulary is sized to give the requested gradient size. */
    private ModelSpec model() {
        long targetElements = ((long) mebibytes << 20) / Float.BYTES;
        long layer = ParameterTable.of(model(1)).elements() - 2L * HIDDEN;
        return model((int) Math.max(1, (targetElements - layer) / (2L * HIDDEN)));
    }

    private static ModelSpec model(int vocabulary) {
        return ModelSpec.builder()
                .vocabSize(vocabulary)
                .hiddenSize(HIDDEN)
                .layers(1)
                .maxPositions(HIDDEN)
                .heads(1, 1)
                .feedForward(FeedForwardSpec.swiGlu(HIDDEN))
                .build();
    }

    /** Starts the media driver and the worker processes, and waits for them to finish. */
    Sample run(Path folder) throws IOException {
        AeronSettings aeron = AeronSettings.ofProcess();
        try (MediaDriverOwner driver =
                MediaDriverOwner.start(aeron, "bench", StreamPlan.sharedMemoryBytes(members, 0, aeron))) {
            return sample(runMembers(
                    member -> command(member, WARM_UP_ROUNDS, driver.driverFolder(), List.of(), List.of()),
                    WorkerJvm.environment(1),
                    folder));
        }
    }

    /** Runs all members and returns the result of member 0. The first failure stops the others and is reported. */
    ChildRun runMembers(IntFunction<List<String>> commands, Map<String, String> environment, Path folder) {
        ExecutorService executor = Executors.newFixedThreadPool(members);
        AtomicReference<Throwable> firstFailure = new AtomicReference<>();
        try {
            List<CompletableFuture<ChildRun>> runs = new ArrayList<>();
            for (int member = 0; member < members; member++) {
                List<String> command = commands.apply(member);
                Path log = folder.resolve("member-" + member + ".log");
                runs.add(CompletableFuture.supplyAsync(() -> child(command, environment, folder, log), executor)
                        .whenComplete((run, error) -> {
                            if (error != null && firstFailure.compareAndSet(null, error)) {
                                executor.shutdownNow();
                            }
                        }));
            }
            CompletableFuture.allOf(runs.toArray(CompletableFuture[]::new)).join();
            return runs.get(0).join();
        } catch (CompletionException e) {
            Throwable cause =
                    firstFailure.get() instanceof CompletionException wrapped ? wrapped.getCause() : firstFailure.get();
            throw new BenchFailure("a member of the exchange failed: " + cause.getMessage(), cause);
        } finally {
            executor.shutdownNow();
        }
    }

    private static ChildRun child(List<String> command, Map<String, String> environment, Path folder, Path log) {
        try {
            return ChildRun.of(command, environment, folder, log);
        } catch (IOException e) {
            throw new BenchFailure("a member cannot be run in " + folder + ": " + e.getMessage(), e);
        }
    }

    long bytes() {
        return ParameterTable.of(model()).elements() * Float.BYTES;
    }

    Sample sample(ChildRun rankZero) throws IOException {
        JsonNode measured = JSON.readTree(rankZero.lastLine());
        List<Double> seconds = new ArrayList<>();
        measured.path("seconds").forEach(round -> seconds.add(round.asDouble()));
        return new Sample(seconds, measured.path("cpuSeconds").asDouble(), bytes());
    }

    /**
     * Builds the command line of one worker.
     *
     * @param driver the folder of the shared media driver, or null if each worker is on its own machine
     * @param addresses the addresses of all workers if each is on its own machine, otherwise empty
     */
    List<String> command(int member, int warmUp, Path driver, List<String> addresses, List<String> jvmFlags) {
        ObjectNode config = JsonNodeFactory.instance.objectNode();
        config.put("member", member).put("warmUp", warmUp).put("rounds", rounds);
        config.put("driver", driver == null ? "" : driver.toString());
        addresses.forEach(config.putArray("addresses")::add);
        ArrayNode streams = config.putArray("streams");
        for (int m = 0; m < members; m++) {
            streams.add(StreamPlan.inboxStream(m, 0));
        }
        config.set("model", ModelConfigReader.write(model()));
        List<String> flags = new ArrayList<>(aeronFlags());
        flags.addAll(jvmFlags);
        List<String> command = new ArrayList<>(
                WorkerJvm.command(HEAP_MB, 4L * mebibytes + HEAP_MB, flags, ExchangeMain.class.getName()));
        command.add(config.toString());
        return command;
    }

    /** Forwards this process's {@code steel.aeron} properties to the members. */
    private static List<String> aeronFlags() {
        return System.getProperties().stringPropertyNames().stream()
                .filter(name -> name.startsWith("steel.aeron."))
                .sorted()
                .map(name -> "-D" + name + "=" + System.getProperty(name))
                .toList();
    }
}
