package org.steelworks.data.read.sheet;

import java.io.Closeable;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.zip.CRC32;
import java.util.zip.ZipEntry;
import java.util.zip.ZipException;
import java.util.zip.ZipFile;
import org.apache.commons.io.input.BoundedInputStream;
import org.apache.commons.io.input.ChecksumInputStream;
import org.apache.poi.poifs.filesystem.POIFSFileSystem;
import org.steelworks.data.read.record.DamagedInput;
import org.steelworks.data.read.record.ExpansionLimit;

/**
 * An open Excel workbook (ECMA-376). Its shared strings and number formats are in memory, and its sheets are streamed.
 * Not thread-safe.
 */
final class Workbook implements Closeable {
    private static final String SAVE_HINT = "save it as .xlsx or CSV";
    /** Memory for shared strings, counted as two bytes per character and an overhead per string. */
    private static final long MAX_STRING_BYTES = 1L << 30;

    private static final int STRING_OVERHEAD = 48;
    /** Excel allows about 65,000 cell styles. The same limit applies to sheets and relations. */
    static final int MAX_ENTRIES = 1 << 17;

    /** A sheet, and the name of its XML file. */
    record Tab(String name, String part, boolean hidden) {}

    private record Relation(String type, String part) {}

    private final ZipFile zip;
    private final Map<String, ZipEntry> parts = new HashMap<>();
    private final List<Tab> tabs = new ArrayList<>();
    private final List<String> sharedStrings = new ArrayList<>();
    private final CellFormats formats = new CellFormats();

    private Workbook(ZipFile zip) {
        this.zip = zip;
    }

    /**
     * @throws DamagedInput if the file is not a readable workbook. The message names the actual format if it is
     *     recognized
     */
    static Workbook open(Path path) throws IOException {
        Workbook book = new Workbook(zip(path));
        try {
            book.indexParts(Files.size(path));
            book.load();
            return book;
        } catch (IOException e) {
            book.close();
            throw e;
        }
    }

    private static ZipFile zip(Path path) throws IOException {
        String magic;
        try (InputStream in = Files.newInputStream(path)) {
            magic = new String(in.readNBytes(4), StandardCharsets.ISO_8859_1);
        }
        if (magic.equals("\u00D0\u00CF\u0011\u00E0")) {
            throw new DamagedInput(
                    isEncrypted(path)
                            ? "the workbook is encrypted with a password; save it without a password"
                            : "the file is in the old Excel format (.xls); " + SAVE_HINT);
        }
        if (!magic.startsWith("PK")) {
            throw new DamagedInput(
                    magic.isEmpty()
                            ? "the file is empty; export it again"
                            : "the file is not an Excel workbook despite its name; open it in a spreadsheet program and "
                                    + SAVE_HINT);
        }
        try {
            return new ZipFile(path.toFile(), StandardCharsets.ISO_8859_1);
        } catch (ZipException | EOFException e) {
            throw damaged("it is truncated, or its list of parts is invalid");
        }
    }

    /** An encrypted workbook uses the same container as the old format. */
    private static boolean isEncrypted(Path path) {
        try (POIFSFileSystem container = new POIFSFileSystem(path.toFile(), true)) {
            return container.getRoot().hasEntry("EncryptedPackage");
        } catch (IOException | RuntimeException e) {
            return false;
        }
    }

    static DamagedInput damaged(String detail) {
        return new DamagedInput("the workbook is damaged (" + detail + "); copy it again, or open it and " + SAVE_HINT);
    }

    private void indexParts(long fileBytes) throws DamagedInput {
        long remainingBytes = ExpansionLimit.of(fileBytes);
        try {
            for (ZipEntry entry : zip.stream().toList()) {
                parts.put(entry.getName().replace('\\', '/').toLowerCase(Locale.ROOT), entry);
                if (entry.getSize() < 0 || entry.getSize() > remainingBytes) {
                    throw tooLarge();
                }
                remainingBytes -= entry.getSize();
            }
        } catch (IllegalArgumentException e) {
            throw damaged("its list of parts is invalid");
        }
    }

    static DamagedInput tooLarge() {
        return new DamagedInput(
                "the workbook expands to more than " + ExpansionLimit.DESCRIPTION + "; save the table as CSV");
    }

    private void load() throws IOException {
        String workbookPart = relations("").values().stream()
                .filter(relation -> relation.type().endsWith("/officeDocument"))
                .map(Relation::part)
                .findFirst()
                .orElse("xl/workbook.xml");
        if (workbookPart.endsWith(".bin")) {
            throw new DamagedInput("the file is a binary Excel workbook (.xlsb); " + SAVE_HINT);
        }
        if (!parts.containsKey(workbookPart)) {
            throw new DamagedInput(
                    parts.containsKey("content.xml")
                            ? "the file is an OpenDocument file (.ods); " + SAVE_HINT
                            : "the file is a ZIP archive without a workbook; extract it");
        }
        Map<String, Relation> relations = relations(workbookPart);
        readTabs(workbookPart, relations);
        for (Relation relation : relations.values()) {
            if (relation.type().endsWith("/sharedStrings")
                    && sharedStrings.isEmpty()
                    && parts.containsKey(relation.part())) {
                readStrings(relation.part());
            } else if (relation.type().endsWith("/styles") && formats.isEmpty() && parts.containsKey(relation.part())) {
                try (XmlPart styles = part(relation.part())) {
                    formats.read(styles);
                }
            }
        }
    }

    private void readTabs(String workbookPart, Map<String, Relation> relations) throws IOException {
        try (XmlPart xml = part(workbookPart)) {
            while (xml.next(0)) {
                if (xml.is("workbookPr") && xml.attribute("date1904").matches("1|true")) {
                    formats.use1904Dates();
                } else if (xml.is("sheet")) {
                    Relation relation = relations.remove(xml.attribute("id"));
                    if (relation != null && relation.type().endsWith("/worksheet")) {
                        boolean hidden = xml.attribute("state").matches("hidden|veryHidden");
                        tabs.add(new Tab(xml.attribute("name"), relation.part(), hidden));
                    }
                }
            }
        }
        if (tabs.stream().map(Tab::part).distinct().count() < tabs.size()) {
            throw damaged("two sheets share one part");
        }
    }

    private void readStrings(String part) throws IOException {
        long memory = 0;
        long maxMemory = Math.min(MAX_STRING_BYTES, Runtime.getRuntime().maxMemory() / 2);
        try (XmlPart xml = part(part)) {
            while (xml.next(0)) {
                if (xml.is("si")) {
                    String text = xml.richText();
                    sharedStrings.add(text);
                    memory += STRING_OVERHEAD + 2L * text.length();
                    if (memory > maxMemory) {
                        throw new DamagedInput("the workbook's text needs more than " + (maxMemory >> 20)
                                + " MiB of memory; save the table as CSV");
                    }
                }
            }
        }
    }

    /**
     * Reads the relationships of a part (a file in the ZIP archive), keyed by ID. An empty name selects the
     * package-level relationships.
     */
    private Map<String, Relation> relations(String sourcePart) throws IOException {
        String folder = sourcePart.substring(0, sourcePart.lastIndexOf('/') + 1);
        String name = folder + "_rels/" + sourcePart.substring(folder.length()) + ".rels";
        Map<String, Relation> relations = new HashMap<>();
        if (parts.containsKey(name)) {
            try (XmlPart xml = part(name)) {
                while (xml.next(0)) {
                    String target = xml.attribute("Target").toLowerCase(Locale.ROOT);
                    String part = target.startsWith("/") ? target.substring(1) : folder + target;
                    relations.put(
                            xml.attribute("Id"),
                            new Relation(xml.attribute("Type"), part.replaceFirst("^(\\./|[^/]+/\\.\\./)", "")));
                    if (relations.size() > MAX_ENTRIES) {
                        throw xml.damaged();
                    }
                }
            }
        }
        return relations;
    }

    /** Opens a part. Reading stops at its declared size, which was already checked against {@link ExpansionLimit}. */
    XmlPart part(String name) throws IOException {
        ZipEntry entry = parts.get(name);
        if (entry == null) {
            throw damaged("its part " + name + " is missing");
        }
        InputStream bounded = BoundedInputStream.builder()
                .setInputStream(zip.getInputStream(entry))
                .setMaxCount(entry.getSize())
                .get();
        return new XmlPart(
                name,
                ChecksumInputStream.builder()
                        .setChecksum(new CRC32())
                        .setExpectedChecksumValue(entry.getCrc())
                        .setCountThreshold(entry.getSize())
                        .setInputStream(bounded)
                        .get());
    }

    List<Tab> tabs() {
        return tabs;
    }

    List<String> sharedStrings() {
        return sharedStrings;
    }

    CellFormats formats() {
        return formats;
    }

    /** Whether there is content outside the cells. */
    boolean hasCommentsOrImages() {
        return parts.keySet().stream().anyMatch(name -> name.startsWith("xl/comments") || name.startsWith("xl/media/"));
    }

    @Override
    public void close() throws IOException {
        zip.close();
    }
}
