package org.steelworks.data.read.office;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import org.apache.tika.exception.EncryptedDocumentException;
import org.apache.tika.exception.TikaException;
import org.apache.tika.exception.WriteLimitReachedException;
import org.apache.tika.io.TikaInputStream;
import org.apache.tika.metadata.Metadata;
import org.apache.tika.metadata.TikaCoreProperties;
import org.apache.tika.parser.AutoDetectParser;
import org.apache.tika.parser.ParseContext;
import org.apache.tika.sax.BodyContentHandler;
import org.xml.sax.SAXException;

/** What a reader of a document sees of its text, with a blank line between paragraphs. */
final class OfficeText {
    /** Characters of a document. */
    private static final int LONGEST = 64 << 20;

    private OfficeText() {}

    /** @throws IOException saying why there is no text, as the end of a sentence */
    static String of(Path file) throws IOException {
        Metadata metadata = new Metadata();
        metadata.set(TikaCoreProperties.RESOURCE_NAME_KEY, file.getFileName().toString());
        BodyContentHandler text = new BodyContentHandler(LONGEST);
        try (InputStream in = TikaInputStream.get(Files.newInputStream(file))) {
            new AutoDetectParser().parse(in, text, metadata, new ParseContext());
        } catch (EncryptedDocumentException e) {
            throw new IOException("it is protected by a password; save it without one", e);
        } catch (TikaException | SAXException e) {
            if (WriteLimitReachedException.isWriteLimitReached(e)) {
                throw new IOException("it has more than " + LONGEST + " characters; split it", e);
            }
            throw new IOException("it is damaged, or not what its name says", e);
        }
        String plain = text.toString()
                .replace("\r\n", "\n")
                .replace('\u00A0', ' ')
                .replaceAll("[ \\t]+\\n", "\n")
                .replaceAll("\\n{3,}", "\n\n")
                .strip();
        if (plain.isEmpty()) {
            throw new IOException("it holds no text; pictures of text are not read");
        }
        return plain;
    }
}
