package org.steelworks.data.read.input;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.steelworks.data.read.Container;
import org.steelworks.data.read.format.RawFormat;
import org.steelworks.data.read.record.ReadingRules;
import org.steelworks.data.read.record.TextField;
import org.steelworks.data.read.unit.TextFileOptions;
import org.steelworks.text.encoding.Encoding;

/**
 * How the files of a corpus are read. Preprocessing, packing, tokenizer training and fine-tuning share these options.
 *
 * @param format the format of all files, or {@link RawFormat#AUTO} to detect it for each
 */
public record CorpusOptions(RawFormat format, TextField field, TextFileOptions textFiles) {
    public static final CorpusOptions DEFAULT =
            new CorpusOptions(RawFormat.AUTO, TextField.TEXT, TextFileOptions.DEFAULT);

    public CorpusOptions withField(TextField other) {
        return new CorpusOptions(format, other, textFiles);
    }

    /** The command-line options that differ from their defaults, each with its value. */
    public List<String> arguments() {
        return Stream.of(
                        format == RawFormat.AUTO ? "" : "--format " + format.key(),
                        field.equals(TextField.TEXT) ? "" : "--text-field " + field.name(),
                        textFiles.document() == TextFileOptions.DEFAULT.document()
                                ? ""
                                : "--document " + textFiles.document().key(),
                        textFiles.encoding() == null
                                ? ""
                                : "--encoding " + textFiles.encoding().key())
                .filter(argument -> !argument.isEmpty())
                .toList();
    }

    /**
     * Decides how one file is read.
     *
     * @param named whether the user named the file directly, in which case its content counts for more than its name
     * @param maxRecordBytes the maximum record size in bytes
     */
    public FormatDetector.Detection detect(
            String name, Path path, boolean named, ReadingRules rules, int maxRecordBytes)
            throws IOException, FormatDetector.UnsupportedFile {
        if (Files.size(path) == 0) {
            throw new FormatDetector.UnsupportedFile("it is empty");
        }
        if (!Files.isReadable(path)) {
            throw new FormatDetector.UnsupportedFile(FolderFiles.NO_PERMISSION);
        }
        if (format == RawFormat.AUTO) {
            String detectedName = named ? ContentName.of(name, path, field) : name;
            return new FormatDetector(detectedName, path, field, textFiles, maxRecordBytes).detect();
        }
        if (format == RawFormat.PAGE) {
            return new FormatDetector(name, path, field, textFiles, maxRecordBytes).detectHtml();
        }
        Encoding encoding = textFiles.encoding() == null ? Encoding.UTF_8 : textFiles.encoding();
        return new FormatDetector.Detection(format, Container.of(name, path, format, encoding, rules), encoding);
    }
}
