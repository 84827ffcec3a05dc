package org.steelworks.ops.cli.train;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import org.steelworks.checkpoint.catalog.CheckpointCatalog;
import org.steelworks.checkpoint.catalog.CheckpointFolder;
import org.steelworks.checkpoint.catalog.CheckpointHash;
import org.steelworks.checkpoint.catalog.CheckpointLocation;
import org.steelworks.checkpoint.catalog.CheckpointSummary;
import org.steelworks.checkpoint.format.CheckpointMetadata;
import org.steelworks.checkpoint.format.Manifest;
import org.steelworks.checkpoint.store.DirectoryStore;
import org.steelworks.core.device.Trust;
import org.steelworks.core.s3.S3Url;
import org.steelworks.ops.cli.console.CommandFailure;
import org.steelworks.ops.cli.console.StepArguments;
import org.steelworks.ops.run.trust.ModelTrust;
import org.steelworks.ops.run.trust.TrustJson;
import org.steelworks.ops.run.trust.TrustText;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code steel checkpoint}: inspects checkpoints, and copies them to and from a mirror. */
@Command(
        name = "checkpoint",
        description = "List, verify, hash, inspect, mirror or restore checkpoints.",
        mixinStandardHelpOptions = true,
        synopsisSubcommandLabel = "(ls|verify|hash|inspect|mirror|restore)")
public final class CheckpointCommand implements Runnable {
    private static final String DIR_HELP = "A checkpoint, a folder of checkpoints, or a run folder.";

    @Spec
    private CommandSpec spec;

    @Override
    public void run() {
        throw new picocli.CommandLine.ParameterException(
                spec.commandLine(), "missing subcommand: ls, verify, hash, inspect, mirror or restore");
    }

    @Command(
            name = "ls",
            description = "List checkpoints, oldest first. Each is audited, unchecked or doubtful.",
            mixinStandardHelpOptions = true)
    int ls(
            @Parameters(paramLabel = "DIR", description = DIR_HELP) Path dir,
            @Option(names = "--json", description = "Print JSON.") boolean json)
            throws IOException {
        ArrayNode list = JsonNodeFactory.instance.arrayNode();
        Trust newest = Trust.UNKNOWN;
        for (CheckpointCatalog.Listing listing : listings(dir)) {
            ObjectNode node = list.addObject().put("step", listing.step());
            if (listing.complete()) {
                CheckpointMetadata facts = listing.checkpoint().manifest().facts();
                node.put("applied_steps", facts.appliedSteps());
                node.put("bytes", listing.checkpoint().bytes());
                node.put("recipe_digest", facts.recipeDigest());
                node.put("folder", listing.checkpoint().name());
                newest = ModelTrust.of(listing.checkpoint()).trust();
                node.set(TrustJson.FIELD, TrustJson.of(newest));
            } else {
                node.put("fault", listing.fault());
            }
        }
        if (json) {
            spec.commandLine().getOut().println(list.toPrettyString());
        } else {
            list.forEach(node -> spec.commandLine().getOut().println(line((ObjectNode) node)));
        }
        TrustText.warning(dir, newest).ifPresent(spec.commandLine().getErr()::println);
        return 0;
    }

    private static String line(ObjectNode node) {
        String step = String.format(Locale.ROOT, "step %8d  ", node.path("step").asLong());
        return node.has("fault")
                ? step + "unusable: " + node.path("fault").asText()
                : step
                        + String.format(
                                Locale.ROOT,
                                "%8.1f MiB  recipe %.12s  %-9s  %s",
                                node.path("bytes").asLong() / 1048576.0,
                                node.path("recipe_digest").asText(),
                                TrustJson.read(node).state().key(),
                                node.path("folder").asText());
    }

    @Command(
            name = "verify",
            description = "Read every byte and verify all checksums. Exits with code 1 if a checkpoint is damaged.",
            mixinStandardHelpOptions = true)
    int verify(
            @Parameters(paramLabel = "DIR", description = DIR_HELP) Path dir,
            @Option(names = "--step", paramLabel = "S", description = "Verify only the checkpoint of this step.")
                    Long step)
            throws IOException {
        int faults = 0;
        List<CheckpointCatalog.Listing> listings = listings(dir);
        if (listings.isEmpty() || (step != null && listings.stream().noneMatch(l -> l.step() == step))) {
            throw new NoSuchFileException(dir + ": holds no checkpoint" + (step == null ? "" : " of step " + step)
                    + "; its steps are "
                    + listings.stream().map(CheckpointCatalog.Listing::step).toList());
        }
        for (CheckpointCatalog.Listing listing : listings) {
            if (step == null || listing.step() == step) {
                String fault = listing.complete() ? CheckpointCatalog.fault(listing.checkpoint()) : listing.fault();
                faults += fault == null ? 0 : 1;
                spec.commandLine()
                        .getOut()
                        .println("step " + listing.step() + ": " + (fault == null ? "ok" : "damaged: " + fault));
            }
        }
        return faults == 0 ? 0 : CommandFailure.FAILED;
    }

    @Command(
            name = "hash",
            description = "Print the SHA-256 of a checkpoint's content. It does not depend on the number of workers or"
                    + " buckets.",
            mixinStandardHelpOptions = true)
    int hash(
            @Parameters(paramLabel = "DIR", description = DIR_HELP + " Uses the newest valid checkpoint by default.")
                    Path dir,
            @Option(names = "--weights", description = "Hash only the weights, without the optimizer state.")
                    boolean weights,
            @Option(names = "--step", paramLabel = "S", description = "Use the checkpoint of this step.") Long step)
            throws IOException {
        CheckpointFolder checkpoint = find(dir, step);
        String hash = weights ? CheckpointHash.ofWeights(checkpoint) : CheckpointHash.ofState(checkpoint);
        spec.commandLine().getOut().println("sha256 " + hash);
        return 0;
    }

    @Command(
            name = "inspect",
            description = "Describe a checkpoint's contents as JSON.",
            mixinStandardHelpOptions = true)
    int inspect(
            @Parameters(paramLabel = "DIR", description = DIR_HELP + " Uses the newest valid checkpoint by default.")
                    Path dir,
            @Option(names = "--step", paramLabel = "S", description = "Use the checkpoint of this step.") Long step)
            throws IOException {
        spec.commandLine()
                .getOut()
                .println(CheckpointSummary.of(find(dir, step)).toPrettyString());
        return 0;
    }

    @Command(
            name = "mirror",
            description = "Bring the S3 mirror of a run that is not training up to date.",
            mixinStandardHelpOptions = true)
    int mirror(
            @Parameters(paramLabel = "DIR", description = "Run folder.") Path dir,
            @Option(
                            names = "--to",
                            paramLabel = "URL",
                            description = "The mirror (default: the run's checkpoint.mirror).")
                    String url)
            throws IOException {
        new ConsoleMirror(spec).sync(dir.toAbsolutePath().normalize(), url);
        return 0;
    }

    @Command(
            name = "restore",
            description = "Download a run from its S3 mirror, without training it or changing the mirror.",
            mixinStandardHelpOptions = true)
    int restore(
            @Parameters(paramLabel = "URL", description = "The run's checkpoint.mirror.") String url,
            @Option(names = "--dir", required = true, paramLabel = "D", description = "New run folder.") Path dir,
            @Option(names = "--all", description = "Also download the older checkpoints.") boolean all)
            throws IOException {
        new ConsoleMirror(spec).restore(S3Url.parse(url), dir.toAbsolutePath().normalize(), all);
        return 0;
    }

    private static void mustExist(Path dir) throws NoSuchFileException {
        if (!Files.exists(dir)) {
            throw new NoSuchFileException(
                    dir + ": there is no such folder; give a run's folder or one with checkpoints");
        }
    }

    private static List<CheckpointCatalog.Listing> listings(Path dir) throws IOException {
        mustExist(dir);
        Path folder = dir.toAbsolutePath().normalize();
        if (!Files.exists(folder.resolve(Manifest.FILE))) {
            return CheckpointLocation.catalog(folder).list();
        }
        CheckpointFolder checkpoint = CheckpointFolder.open(new DirectoryStore(folder), "");
        return List.of(
                new CheckpointCatalog.Listing(checkpoint.manifest().facts().step(), checkpoint, null));
    }

    /** Finds a checkpoint, and verifies all its checksums. */
    private CheckpointFolder find(Path argument, Long step) throws IOException {
        Path dir = StepArguments.resolveToLocal(spec, argument);
        mustExist(dir);
        Path folder = dir.toAbsolutePath().normalize();
        if (step != null && !Files.exists(folder.resolve(Manifest.FILE))) {
            CheckpointFolder checkpoint = CheckpointLocation.catalog(folder).open(step);
            checkpoint.verify();
            return checkpoint;
        }
        CheckpointLocation.SearchResult found = CheckpointLocation.find(folder);
        found.skipMessages().forEach(spec.commandLine().getErr()::println);
        long foundStep = found.checkpoint().manifest().facts().step();
        if (step != null && step != foundStep) {
            throw new NoSuchFileException(dir + " is the checkpoint of step " + foundStep + ", not of step " + step
                    + ": give the run's folder, or omit --step");
        }
        return found.checkpoint();
    }
}
