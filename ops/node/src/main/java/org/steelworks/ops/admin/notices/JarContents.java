package org.steelworks.ops.admin.notices;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;

/**
 * The entries of a jar that matter for its notice.
 *
 * @param legalFiles the text of each licence and notice file, by its path
 */
record JarContents(Map<String, String> legalFiles, List<String> nativeFiles) {
    private static final Pattern LICENCE = Pattern.compile("(?i)licen[cs]e|copying|copyright");
    private static final Pattern NOTICE = Pattern.compile("(?i)notice");
    /** Classes and compiled XML schemas, whose names may contain the words above. */
    private static final Pattern COMPILED = Pattern.compile("\\.(class|xsb)$");

    private static final Pattern NATIVE = Pattern.compile("\\.(so[.0-9]*|dll|dylib|jnilib|a|exe)$");
    private static final byte[] ELF_MAGIC = {0x7f, 'E', 'L', 'F'};

    static JarContents read(Path jar) throws IOException {
        Map<String, String> legalFiles = new TreeMap<>();
        List<String> nativeFiles = new ArrayList<>();
        try (ZipFile zip = new ZipFile(jar.toFile())) {
            for (ZipEntry entry : zip.stream().toList()) {
                String name = entry.getName();
                if (entry.isDirectory() || COMPILED.matcher(name).find()) {
                    continue;
                }
                try (InputStream in = zip.getInputStream(entry)) {
                    if (LICENCE.matcher(name).find() || NOTICE.matcher(name).find()) {
                        legalFiles.put(name, decode(in.readAllBytes()));
                    } else if (NATIVE.matcher(name).find()
                            || Arrays.equals(in.readNBytes(ELF_MAGIC.length), ELF_MAGIC)) {
                        nativeFiles.add(name);
                    }
                }
            }
        }
        return new JarContents(legalFiles, nativeFiles);
    }

    boolean hasLicence() {
        return legalFiles.keySet().stream().anyMatch(LICENCE.asPredicate());
    }

    private static String decode(byte[] bytes) {
        try {
            return StandardCharsets.UTF_8
                    .newDecoder()
                    .decode(ByteBuffer.wrap(bytes))
                    .toString();
        } catch (CharacterCodingException notUtf8) {
            return new String(bytes, StandardCharsets.ISO_8859_1);
        }
    }
}
