package org.steelworks.data.clean.recipe;

import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.steelworks.text.CodePointSet;
import org.steelworks.text.SpecialCharacters;

/** The validated values of an operator's parameters, with defaults filled in. */
final class Arguments {
    /**
     * The required suffix of every parameter whose value is a file path. {@link OperatorRecipeReader#namedModels}
     * relies on it.
     */
    static final String MODEL_SUFFIX = "_model";

    /** The same for a parameter whose value is a folder of word lists. */
    static final String FOLDER_SUFFIX = "_dir";

    private final Map<String, Object> values = new HashMap<>();

    private final ModelFolders folders;
    private final Consumer<Path> onModelUsed;
    private final boolean confined;

    /**
     * @param folders the search path for model files
     * @param onModelUsed receives every model file that is used
     * @param confined whether programs run without the node's credentials
     */
    Arguments(
            List<OperatorParameter> parameters,
            Map<String, Object> explicitValues,
            ModelFolders folders,
            Consumer<Path> onModelUsed,
            boolean confined) {
        this.confined = confined;
        this.folders = folders;
        this.onModelUsed = onModelUsed;
        parameters.forEach(p -> values.put(p.name(), explicitValues.getOrDefault(p.name(), p.defaultValue())));
    }

    long getLong(String name) {
        return ((Number) values.get(name)).longValue();
    }

    double getDouble(String name) {
        return ((Number) values.get(name)).doubleValue();
    }

    /**
     * Returns the model file named by a parameter or, if it is unset, searches for one of {@code names}.
     *
     * @param description describes the file in error messages
     */
    Path findModelFile(String description, String parameter, String... names) {
        if (!parameter.endsWith(MODEL_SUFFIX)) {
            throw new IllegalStateException(
                    "the parameter " + parameter + " names a file and must end in " + MODEL_SUFFIX);
        }
        Path file = folders.find(description, parameter, getStringOrEmpty(parameter), names);
        onModelUsed.accept(file);
        return file;
    }

    /** Returns the word lists in the folder that the parameter {@code KIND_dir} names or, if it is unset, searches for them. */
    List<Path> findWordLists(String kind) {
        List<Path> files = folders.findWordLists(kind, getString(kind + FOLDER_SUFFIX));
        files.forEach(onModelUsed);
        return files;
    }

    /** Returns the command line to execute. The files that it names count as model files. */
    List<String> command() {
        return folders.resolveCommand(names(Programs.COMMAND), onModelUsed);
    }

    boolean confined() {
        return confined;
    }

    /** Returns the special characters, according to the parameter {@code careful}. */
    CodePointSet specialCharacters() {
        return SpecialCharacters.of(getBoolean(Mappers.CAREFUL));
    }

    String getString(String name) {
        return (String) values.get(name);
    }

    boolean getBoolean(String name) {
        return (Boolean) values.get(name);
    }

    /** Returns the string, or an empty string if the value is null. */
    String getStringOrEmpty(String name) {
        Object value = values.get(name);
        return value == null ? "" : (String) value;
    }

    List<String> getListOrCharacters(String name) {
        Object value = values.get(name);
        return value instanceof List<?> list
                ? list.stream().map(String.class::cast).toList()
                : ((String) value).codePoints().mapToObj(Character::toString).toList();
    }

    /** Returns a list of strings. A single string becomes a one-element list, or an empty list if it is empty. */
    List<String> names(String name) {
        Object value = values.get(name);
        if (value instanceof List<?> list) {
            return list.stream().map(String.class::cast).toList();
        }
        return value.equals("") ? List.of() : List.of((String) value);
    }

    boolean isNull(String name) {
        return values.get(name) == null;
    }

    /** Returns an integer value, which must fit in an int. */
    int getInt(String name) {
        long value = getLong(name);
        if (value > Integer.MAX_VALUE || value < Integer.MIN_VALUE) {
            throw new IllegalArgumentException(name + " " + value + " is out of range");
        }
        return (int) value;
    }
}
