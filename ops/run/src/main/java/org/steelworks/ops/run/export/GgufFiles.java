package org.steelworks.ops.run.export;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import org.steelworks.checkpoint.format.FormatException;
import org.steelworks.checkpoint.gguf.GgufArchitecture;
import org.steelworks.checkpoint.gguf.GgufExport;
import org.steelworks.checkpoint.gguf.GgufType;
import org.steelworks.checkpoint.gguf.GgufVocabulary;
import org.steelworks.checkpoint.huggingface.ModelLicence;
import org.steelworks.checkpoint.huggingface.WeightSource;
import org.steelworks.checkpoint.huggingface.WeightsId;
import org.steelworks.checkpoint.store.AtomicPublish;
import org.steelworks.checkpoint.store.DirectoryStore;
import org.steelworks.checkpoint.store.Store;
import org.steelworks.core.device.Trust;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.eval.inference.ModelConventions;
import org.steelworks.eval.inference.ModelFolder;
import org.steelworks.ops.run.trust.TrustText;

/**
 * The result of a GGUF export: the file and the Ollama Modelfile beside it.
 *
 * @param notes messages for the user, one sentence each
 */
public record GgufFiles(Path file, Path modelfile, long bytes, double bitsPerWeight, List<String> notes) {

    private static final String MODELFILE = "Modelfile";
    /** A Modelfile has no escapes for these characters. */
    private static final Pattern UNQUOTABLE = Pattern.compile("[\"\\p{C}\\p{Z}&&[^ ]]");

    public GgufFiles {
        notes = List.copyOf(notes);
    }

    /**
     * Exports a model. All checks, except that for out-of-range weights, run before anything is written. Blocks on disk
     * I/O.
     *
     * @param trust empty for a model that no known run has trained
     * @param target the file to create, which must not exist
     * @throws FormatException if llama.cpp cannot run the model or its tokenizer
     */
    public static GgufFiles export(
            String title,
            ModelLicence licence,
            Optional<Trust> trust,
            ModelFolder model,
            WeightSource weights,
            ModelConventions conventions,
            GgufType type,
            Path target)
            throws IOException {
        Path file = target.toAbsolutePath().normalize();
        String name = file.getFileName().toString();
        Plan plan = plan(title, licence, trust, model, conventions, type, name);
        requireAbsent(file);
        Path modelfile = modelfilePath(file, plan.modelfile());

        Store store = new DirectoryStore(file.getParent());
        store.makeFolder("");
        GgufExport.Report report = plan.export().write(weights, store, name);
        new AtomicPublish(store).file("", modelfile.getFileName().toString(), plan.modelfile());
        return new GgufFiles(file, modelfile, report.bytes(), report.bitsPerWeight(), plan.notes(report));
    }

    /** Everything of an export but its weights. */
    public static final class Plan {
        private final GgufExport export;
        private final byte[] modelfile;
        private final GgufTokenizer tokenizer;
        private final List<String> notes;

        private Plan(GgufExport export, byte[] modelfile, GgufTokenizer tokenizer, List<String> notes) {
            this.export = export;
            this.modelfile = modelfile;
            this.tokenizer = tokenizer;
            this.notes = notes;
        }

        public GgufExport export() {
            return export;
        }

        public byte[] modelfile() {
            return modelfile;
        }

        /** Messages for the user, one sentence each. */
        public List<String> notes(GgufExport.Report report) {
            List<String> all = new ArrayList<>(notes);
            all.addAll(GgufFiles.notes(export.architecture(), tokenizer, report));
            return all;
        }
    }

    /**
     * Runs the checks of {@link #export} on a model. It reads only the weights of its {@link WeightsId}.
     *
     * @param name the name of the GGUF file
     */
    public static Plan plan(
            String title,
            ModelLicence licence,
            Optional<Trust> trust,
            ModelFolder model,
            ModelConventions conventions,
            GgufType type,
            String name)
            throws IOException {
        GgufArchitecture architecture = GgufArchitecture.of(model.spec());
        if (conventions.tokenizer().isEmpty()) {
            throw new NoSuchFileException("a GGUF file needs a tokenizer, and none was found for " + model.name()
                    + ": give one with --tokenizer");
        }
        requireQuotable(name);
        WeightsId weights = WeightsId.of(ParameterTable.of(model.spec()), model.source());
        GgufTokenizer ggufTokenizer = GgufTokenizer.read(conventions.withTokenIds(model.spec()), conventions);
        List<String> notes = new ArrayList<>(ggufTokenizer.notes());
        GgufSampling sampling = GgufSampling.of(conventions.forExport().generationConfig());
        byte[] text = (modelfile(name, ggufTokenizer) + sampling.parameters() + licenceCommands(licence, notes))
                .getBytes(StandardCharsets.UTF_8);
        Map<String, Object> metadata =
                new HashMap<>(sampling.metadata(model.spec().maxPositions()));
        metadata.put(WeightsId.KEY, weights.toString());
        trust.ifPresent(known -> {
            metadata.put("steelworks.trust.state", known.state().key());
            metadata.put("steelworks.trust.description", TrustText.forExport(known));
        });
        String modelName = ggufTokenizer.stripping().modelName(title, notes::add);
        GgufExport export = new GgufExport(
                modelName,
                licence,
                metadata,
                architecture,
                ggufTokenizer.vocabulary().marking(weights),
                type);
        return new Plan(export, text, ggufTokenizer, notes);
    }

    /** @throws FormatException if a Modelfile cannot name a GGUF file of this name */
    public static void requireQuotable(String name) {
        if (UNQUOTABLE.matcher(name).find()) {
            throw new FormatException("a Modelfile cannot name a file with a quotation mark or an invisible character:"
                    + " choose another name for --out");
        }
    }

    /** The model's name in a GGUF file, unless the user chooses one. */
    public static String defaultTitle(String file) {
        return file.replaceFirst("\\.gguf$", "");
    }

    /** Returns the candidate Modelfile names for a GGUF file, in order of preference. */
    public static List<String> modelfileNames(String file) {
        return List.of(MODELFILE, file + "." + MODELFILE);
    }

    /**
     * Returns where to write the Modelfile of a GGUF file. An existing one may belong to another export or have the user's
     * changes, so it is never replaced.
     */
    public static Path modelfilePath(Path file, byte[] text) throws IOException {
        List<Path> paths = modelfileNames(file.getFileName().toString()).stream()
                .map(file::resolveSibling)
                .toList();
        for (Path path : paths) {
            boolean same = Files.isRegularFile(path)
                    && Files.size(path) == text.length
                    && Arrays.equals(Files.readAllBytes(path), text);
            if (!path.equals(file) && (same || !Files.exists(path))) {
                return path;
            }
        }
        throw alreadyExists(paths.get(paths.size() - 1));
    }

    public static void requireAbsent(Path file) throws FileAlreadyExistsException {
        if (Files.exists(file)) {
            throw alreadyExists(file);
        }
    }

    private static FileAlreadyExistsException alreadyExists(Path file) {
        return new FileAlreadyExistsException(file + ": already exists; give --out a new file name, or remove it");
    }

    private static String modelfile(String name, GgufTokenizer ggufTokenizer) {
        GgufVocabulary vocabulary = ggufTokenizer.vocabulary();
        StringBuilder text = new StringBuilder("FROM \"./" + name + "\"\n");
        Optional<String> template =
                vocabulary.chatTemplate() == null ? Optional.of("{{ .Prompt }}") : ggufTokenizer.ollamaTemplate();
        template.ifPresent(
                goTemplate -> text.append("TEMPLATE \"\"\"").append(goTemplate).append("\"\"\"\n"));
        ggufTokenizer.ollamaSystem().ifPresent(system -> text.append("SYSTEM \"\"\"" + quotable(system) + "\"\"\"\n"));
        ggufTokenizer.stops().stream()
                .filter(stop -> !UNQUOTABLE.matcher(stop).find())
                .forEach(stop -> text.append("PARAMETER stop \"").append(stop).append("\"\n"));
        return text.toString();
    }

    /** Replaces triple quotes and invisible characters, because a Modelfile has no escapes and Ollama drops the latter. */
    private static String quotable(String text) {
        return text.replaceAll("\\R", "\n")
                .replaceAll("[\\p{C}\\p{Z}&&[^\\n\\t]]", " ")
                .replace("\"\"\"", "'''");
    }

    private static String licenceCommands(ModelLicence licence, List<String> notes) {
        StringBuilder commands = new StringBuilder();
        licence.files().forEach((name, bytes) -> {
            try {
                String text = quotable(StandardCharsets.UTF_8
                        .newDecoder()
                        .decode(ByteBuffer.wrap(bytes))
                        .toString());
                commands.append("LICENSE \"\"\"\n").append(text.stripTrailing()).append("\n\"\"\"\n");
            } catch (CharacterCodingException e) {
                notes.add("the Modelfile leaves out " + name
                        + ", which is not UTF-8 text: distribute that file with the model");
            }
        });
        return commands.toString();
    }

    private static List<String> notes(
            GgufArchitecture architecture, GgufTokenizer ggufTokenizer, GgufExport.Report report) {
        List<String> notes = new ArrayList<>();
        GgufVocabulary vocabulary = ggufTokenizer.vocabulary();
        if (report.f16FallbackCount() > 0) {
            notes.add(
                    "quantization needs rows whose length is a multiple of 32; matrices stored as f16 or bf16 instead: "
                            + report.f16FallbackCount());
        }
        notes.addAll(architecture.notes());
        if (!vocabulary.omittedEosTokenIds().isEmpty()) {
            notes.add("GGUF stores three end tokens, so llama.cpp may not stop at the ids "
                    + vocabulary.omittedEosTokenIds());
        }
        return notes;
    }
}
