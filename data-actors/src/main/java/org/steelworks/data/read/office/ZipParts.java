package org.steelworks.data.read.office;

import java.io.ByteArrayInputStream;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.text.Normalizer;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.zip.CRC32;
import javax.xml.stream.XMLInputFactory;
import javax.xml.stream.XMLStreamException;
import javax.xml.stream.XMLStreamReader;
import org.apache.commons.compress.archivers.zip.ZipArchiveEntry;
import org.apache.commons.compress.archivers.zip.ZipFile;
import org.jsoup.Jsoup;
import org.jsoup.nodes.Document;
import org.jsoup.parser.Parser;
import org.steelworks.data.read.record.DamagedInput;

/**
 * Reads the zip entries (parts) of an EPUB, Word or OpenDocument file, with a limit on their total decompressed size.
 * Only entries that are read count toward the limit.
 */
final class ZipParts implements Closeable {
    /** The size limit for all parts together. A novel has 1 MiB of text and 10 MiB of Word XML. */
    private static final int MAX_TOTAL_MIB = 256;

    /** The size limit for a part that is parsed into a tree, which takes ten times its size in memory. */
    private static final int MAX_TREE_MIB = 32;

    /** Handles the events of an XML part. */
    interface XmlReader {
        void read(XMLStreamReader xml) throws XMLStreamException, DamagedInput;
    }

    /** Thrown if one part is missing or corrupt. Other parts may still be readable. */
    static final class DamagedPart extends IOException {
        private static final long serialVersionUID = 1L;

        DamagedPart(String name, String problem) {
            super("its part " + name + " " + problem + "; download or export the file again");
        }
    }

    private final ZipFile zip;
    private final Map<String, ZipArchiveEntry> entries = new HashMap<>();
    private long decompressedBytes;

    private ZipParts(ZipFile zip) {
        this.zip = zip;
        Collections.list(zip.getEntries()).forEach(entry -> entries.putIfAbsent(normalizeName(entry.getName()), entry));
    }

    static ZipParts open(Path file) throws DamagedInput {
        try {
            return new ZipParts(ZipFile.builder().setPath(file).get());
        } catch (IOException e) {
            throw new DamagedInput("it is truncated or damaged; download or export it again");
        }
    }

    /** Resolves a link relative to the part {@code from}, and returns the target part's name. */
    static String resolve(String from, String link) {
        String path = link.replaceFirst("#.*", "");
        try {
            path = URLDecoder.decode(path.replace("+", "%2B"), StandardCharsets.UTF_8);
        } catch (IllegalArgumentException e) {
            // Not valid percent-encoding, so use the path literally.
        }
        Deque<String> names = new ArrayDeque<>();
        String folder = path.startsWith("/") ? "" : from.substring(0, from.lastIndexOf('/') + 1);
        for (String name : (folder + path).split("/", -1)) {
            if (name.equals("..")) {
                names.pollLast();
            } else if (!name.isEmpty() && !name.equals(".")) {
                names.add(name);
            }
        }
        return String.join("/", names);
    }

    boolean has(String name) {
        return entry(name) != null;
    }

    /** Rejects the file before decompression if the declared sizes of these parts exceed the total limit. */
    void checkSize(Collection<String> names) throws DamagedInput {
        if (names.stream()
                        .filter(this::has)
                        .mapToDouble(name -> entry(name).getSize())
                        .sum()
                > MAX_TOTAL_MIB << 20) {
            throw tooLarge("its text", MAX_TOTAL_MIB);
        }
    }

    /** The bytes of a part that will be parsed into a tree. */
    byte[] bytes(String name) throws IOException {
        return bytes(name, MAX_TREE_MIB);
    }

    /** A small XML part, parsed leniently. */
    Document parseXml(String name) throws IOException {
        return Jsoup.parse(new ByteArrayInputStream(bytes(name)), null, "", Parser.xmlParser());
    }

    /** Streams an XML part. Document type definitions and external entities are not read. */
    void stream(String name, XmlReader reader) throws IOException {
        XMLInputFactory factory = XMLInputFactory.newDefaultFactory();
        factory.setProperty(XMLInputFactory.SUPPORT_DTD, false);
        factory.setProperty(XMLInputFactory.IS_SUPPORTING_EXTERNAL_ENTITIES, false);
        try {
            reader.read(factory.createXMLStreamReader(new ByteArrayInputStream(bytes(name, MAX_TOTAL_MIB))));
        } catch (XMLStreamException e) {
            throw new DamagedPart(name, "is not valid XML");
        }
    }

    @Override
    public void close() throws IOException {
        zip.close();
    }

    private byte[] bytes(String name, int maxMib) throws IOException {
        ZipArchiveEntry entry = entry(name);
        if (entry == null) {
            throw new DamagedPart(name, "is missing");
        }
        if (entry.getGeneralPurposeBit().usesEncryption()) {
            throw new DamagedInput(OfficeText.PROTECTED);
        }
        if (entry.getSize() > maxMib << 20) {
            throw tooLarge("its part " + name, maxMib);
        }
        decompressedBytes += entry.getSize();
        if (decompressedBytes > MAX_TOTAL_MIB << 20) {
            throw tooLarge("its text", MAX_TOTAL_MIB);
        }
        // Decompress at most the declared size, so that a forged size cannot bypass the limits.
        byte[] bytes = new byte[(int) entry.getSize()];
        CRC32 checksum = new CRC32();
        boolean exceedsDeclaredSize;
        try (InputStream in = zip.getInputStream(entry)) {
            checksum.update(bytes, 0, in.readNBytes(bytes, 0, bytes.length));
            exceedsDeclaredSize = in.read() >= 0;
        } catch (IOException e) {
            throw new DamagedPart(name, "is damaged");
        }
        if (exceedsDeclaredSize || checksum.getValue() != entry.getCrc()) {
            throw new DamagedPart(name, exceedsDeclaredSize ? "expands beyond its declared size" : "is damaged");
        }
        return bytes;
    }

    /**
     * Finds an entry, or returns null. Falls back to ignoring case and Unicode normalization, in which links often
     * differ from entry names.
     */
    private ZipArchiveEntry entry(String name) {
        ZipArchiveEntry exact = zip.getEntry(name);
        return exact == null ? entries.get(normalizeName(name)) : exact;
    }

    private static String normalizeName(String name) {
        return Normalizer.normalize(name, Normalizer.Form.NFC).toLowerCase(Locale.ROOT);
    }

    private static DamagedInput tooLarge(String subject, int mib) {
        return new DamagedInput(subject + " expands to more than the limit of " + mib + " MiB; split the document");
    }
}
