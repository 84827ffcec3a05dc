package org.steelworks.ops.cli.model;

import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import org.steelworks.core.hub.HubPart;
import org.steelworks.core.io.SystemMemory;
import org.steelworks.gpu.tensor.DeviceFault;
import org.steelworks.ops.cli.console.CommandFailure;
import org.steelworks.ops.cli.console.HubArguments;
import org.steelworks.ops.cli.console.Invocation;
import org.steelworks.ops.node.wiring.ShutdownSignals;
import org.steelworks.ops.platform.http.Listening;
import org.steelworks.ops.run.trust.ModelTrust;
import org.steelworks.ops.run.trust.TrustText;
import org.steelworks.ops.serve.ReasoningOutput;
import org.steelworks.ops.serve.ServeSystemSettings;
import org.steelworks.ops.serve.Serving;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code steel serve}: an OpenAI-compatible server with a chat page. */
@Command(
        name = "serve",
        description = "Run an inference server with an OpenAI-compatible API and a chat page.",
        mixinStandardHelpOptions = true,
        footer = {
            "",
            "The first model is loaded at start-up, and the others on their first request. Ctrl-C stops"
                    + " the server after the requests in progress have finished."
        })
public final class ServeCommand implements Callable<Integer> {
    @Spec
    private CommandSpec spec;

    @Parameters(
            arity = "0..*",
            paramLabel = "MODEL",
            description = "Model folder, checkpoint, run folder or Hugging Face Hub name (owner/name[@revision])."
                    + " NAME=MODEL serves it under NAME.")
    private List<String> models = List.of();

    @Option(names = "--model", paramLabel = "MODEL", description = "Same as the MODEL parameter; may be repeated.")
    private List<String> modelOptions = List.of();

    @Option(
            names = "--tokenizer",
            paramLabel = "DIR",
            converter = HubArguments.Tokenizer.class,
            description = "Tokenizer folder or Hugging Face Hub name (default: each model's own tokenizer).")
    private Path tokenizer;

    @Option(
            names = "--host",
            paramLabel = "ADDRESS",
            description = "Address to listen on (default: ${DEFAULT-VALUE}). Any address other than loopback needs TLS"
                    + " and an API key.")
    private String host = "127.0.0.1";

    @Option(
            names = "--allow-host",
            paramLabel = "NAME",
            description = "Host name that clients may use besides localhost, such as host.docker.internal; may be"
                    + " repeated.")
    private List<String> allowedHosts = List.of();

    @Option(names = "--port", paramLabel = "P", description = "Port, 0 for any free port (default: ${DEFAULT-VALUE}).")
    private int port = 8000;

    @Option(
            names = "--api-key-file",
            paramLabel = "FILE",
            description = "File with the API key that clients must send. Alternatively, set STEEL_API_KEY.")
    private Path keyFile;

    @Option(
            names = "--api-key",
            paramLabel = "KEY",
            description = "The API key itself. Other users of this machine may be able to see it.")
    private String key;

    @Option(
            names = "--tls-key-store",
            paramLabel = "FILE",
            description = "PKCS12 key store with the TLS key and certificate.")
    private Path keyStore;

    @Option(names = "--tls-password-file", paramLabel = "FILE", description = "File with the key store's password.")
    private Path passwordFile;

    @Option(
            names = "--slots",
            paramLabel = "N",
            description = "Maximum batch size for continuous batching (default: ${DEFAULT-VALUE}).")
    private int maxBatchSize = 4;

    @Option(
            names = "--waiting",
            paramLabel = "N",
            description = "Maximum number of queued sequences. Further requests are told to retry later"
                    + " (default: ${DEFAULT-VALUE}).")
    private int maxQueued = 256;

    @Option(
            names = "--memory",
            paramLabel = "SIZE",
            description = "Memory limit for all models and their KV caches, such as 8GiB (default: two thirds of this"
                    + " machine's memory, or the GPU's free memory with --device cuda).")
    private String memory;

    @Option(
            names = "--reasoning",
            paramLabel = "MODE",
            description = "Where the API returns a model's reasoning: inline (in content, the default) or separate"
                    + " (in reasoning_content).")
    private ReasoningOutput reasoning = ReasoningOutput.INLINE;

    @Mixin
    private ClassesOption classes;

    @Mixin
    private BaseOption base;

    @Mixin
    private InferenceOptions device;

    @Option(names = "--allow-doubtful", description = "Serve a model even if a faulty device may have trained it.")
    private boolean allowsDoubtful;

    private void requireTrusted(Path model) throws IOException {
        ModelTrust.warning(model).ifPresent(spec.commandLine().getErr()::println);
        if (!allowsDoubtful
                && ModelTrust.of(model)
                        .filter(origin -> origin.trust().isDoubtful())
                        .isPresent()) {
            throw new CommandFailure(CommandFailure.FAILED, TrustText.refusal("steel serve"));
        }
    }

    @Override
    public Integer call() throws IOException, InterruptedException, ExecutionException {
        CommandFailure.checkRange("--port", port, 0, 65_535);
        CommandFailure.checkRange("--slots", maxBatchSize, 1, 1024);
        CommandFailure.checkRange("--waiting", maxQueued, 1, 1 << 20);
        for (String name : allowedHosts) {
            if (!name.matches("[\\w.-]+|\\[[\\p{XDigit}:.]+]")) {
                throw new CommandFailure(
                        CommandFailure.USAGE,
                        "--allow-host '" + name + "' is not a host name: give one such as host.docker.internal,"
                                + " without a scheme, port or wildcard");
            }
        }
        List<String> modelArguments =
                Stream.concat(models.stream(), modelOptions.stream()).toList();
        if (modelArguments.isEmpty()) {
            throw new CommandFailure(CommandFailure.USAGE, "name a model to serve: steel serve my/model");
        }
        List<String> localModels =
                modelArguments.stream().map(this::resolveModel).toList();
        for (String model : localModels) {
            requireTrusted(Path.of(model.substring(model.indexOf('=') + 1)));
        }
        Serving.Options options = new Serving.Options(
                localModels,
                tokenizer,
                host,
                port,
                key(),
                tls(),
                device.modelDeviceOnAllCores(),
                memoryLimit(),
                maxBatchSize,
                maxQueued,
                allowedHosts,
                reasoning,
                base.folder(),
                classes.isEnabled());
        CompletableFuture<Integer> shutdown = ShutdownSignals.firstSignal();
        try (Serving serving = Serving.start(options)) {
            PrintWriter err = spec.commandLine().getErr();
            serving.notes().forEach(err::println);
            PrintWriter out = spec.commandLine().getOut();
            out.println("Chat  " + serving.url());
            out.println("API   " + serving.url() + "/v1");
            out.flush();
            Invocation.of(spec).note("Serving " + String.join(", ", serving.names()) + ". Ctrl-C stops the server.");
            CompletableFuture<DeviceFault> fault = DeviceFault.fatal();
            CompletableFuture.anyOf(shutdown, fault).get();
            if (fault.isDone()) {
                throw new CommandFailure(
                        CommandFailure.FAILED,
                        "the server stops, because " + fault.get().advice());
            }
            int exitCode = shutdown.get();
            err.println("Shutting down after the requests in progress have finished.");
            return exitCode;
        }
    }

    /**
     * Resolves a MODEL argument to a local folder, downloading it if it is a hub model. A hub model is served under its
     * hub name unless NAME= is given.
     */
    private String resolveModel(String model) {
        int equalsIndex = model.indexOf('=');
        Path argument = Path.of(model.substring(equalsIndex + 1));
        Path folder = HubArguments.resolveToLocal(spec, argument, HubPart.MODEL);
        return folder.equals(argument)
                ? model
                : (equalsIndex > 0 ? model.substring(0, equalsIndex) : argument) + "=" + folder;
    }

    private Optional<String> key() throws IOException {
        if (key != null && keyFile != null) {
            throw new CommandFailure(CommandFailure.USAGE, "give --api-key or --api-key-file, not both");
        }
        String apiKey = key != null
                ? key
                : keyFile != null ? Files.readString(keyFile) : System.getenv().getOrDefault("STEEL_API_KEY", "");
        if (apiKey.isBlank() && (key != null || keyFile != null)) {
            throw new CommandFailure(CommandFailure.USAGE, "the API key is empty: give a key that clients can send");
        }
        return apiKey.isBlank() ? Optional.empty() : Optional.of(apiKey.strip());
    }

    private Optional<SSLContext> tls() {
        if (keyStore == null && passwordFile == null) {
            return Optional.empty();
        }
        if (keyStore == null || passwordFile == null) {
            throw new CommandFailure(
                    CommandFailure.USAGE, "--tls-key-store and --tls-password-file must be given together");
        }
        return Optional.of(Listening.tls(keyStore, passwordFile, "--tls-key-store"));
    }

    private long memoryLimit() {
        if (device.modelDevice().isGpu()) {
            // the server lowers this to the GPU's free memory
            return memory == null ? Long.MAX_VALUE : ServeSystemSettings.bytes(memory);
        }
        if (memory == null) {
            return SystemMemory.limit() / 3 * 2;
        }
        // weights and KV caches of the CPU decoder are on the heap
        return Math.min(ServeSystemSettings.bytes(memory), Runtime.getRuntime().maxMemory());
    }
}
