package org.steelworks.ops.admin.cuda;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.dataformat.toml.TomlMapper;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.steelworks.core.hub.HubCache;
import org.steelworks.ops.remote.hub.HubSettings;
import org.steelworks.ops.remote.hub.PackageIndex;

/**
 * Reads the package indexes that the user has configured for pip or uv. Environment variables take precedence over
 * config files, and pip over uv.
 */
public final class IndexSettings {
    private static final Address DEFAULT = new Address("https://pypi.org/simple", "PIP_INDEX_URL");

    private record Address(String url, String setting) {}

    private final HubCache variables;
    private final Map<String, String> pipOptions = new HashMap<>();
    private final List<Address> preferred = new ArrayList<>();
    private final List<Address> main = new ArrayList<>();
    private final List<Address> extra = new ArrayList<>();

    private IndexSettings(Map<String, String> environment) {
        this.variables = new HubCache(environment);
    }

    /**
     * Returns the indexes in lookup order. The default index is absent if a mirror replaces it.
     *
     * @param etc the system configuration folder
     */
    public static List<PackageIndex> read(HubSettings settings, Path etc) throws IOException {
        IndexSettings indexSettings = new IndexSettings(settings.environment());
        indexSettings.readVariables(indexSettings.preferred, "UV_INDEX", "UV_EXTRA_INDEX_URL");
        indexSettings.readVariables(indexSettings.main, "PIP_INDEX_URL", "UV_DEFAULT_INDEX", "UV_INDEX_URL");
        indexSettings.readVariables(indexSettings.extra, "PIP_EXTRA_INDEX_URL");
        indexSettings.readPip(etc);
        indexSettings.readUv(etc);
        return indexSettings.indexes(settings.firstPause());
    }

    private List<PackageIndex> indexes(Duration initialBackoff) throws IOException {
        if (pipOption("no-index").orElse("").matches("(?i)1|true|yes|on")) {
            throw new IOException(
                    "pip's setting no-index forbids downloads; set PIP_NO_INDEX=0, or copy the installed folder from another machine");
        }
        Map<String, String> environment = new HashMap<>(variables.environment());
        pipOption("cert").ifPresent(bundle -> environment.put("REQUESTS_CA_BUNDLE", bundle));
        pipOption("proxy").ifPresent(proxy -> environment.putAll(Map.of("http_proxy", proxy, "https_proxy", proxy)));
        pipOption("timeout")
                .or(() -> pipOption("default-timeout"))
                .ifPresent(seconds -> environment.put("HF_HUB_DOWNLOAD_TIMEOUT", seconds));
        List<Address> addresses = new ArrayList<>(preferred);
        addresses.add(main.isEmpty() ? DEFAULT : main.get(0));
        addresses.addAll(extra);
        List<PackageIndex> indexes = new ArrayList<>();
        for (Address address : addresses) {
            indexes.add(
                    new PackageIndex(new HubSettings(environment, initialBackoff), address.url(), address.setting()));
        }
        return indexes;
    }

    private void readVariables(List<Address> into, String... names) {
        for (String name : names) {
            add(into, variables.firstEnvValue(name).orElse(""), name);
        }
    }

    private static void add(List<Address> into, String urls, String setting) {
        // uv allows NAME=URL.
        Stream.of(urls.split("\\s+"))
                .filter(url -> !url.isEmpty())
                .forEach(url -> into.add(new Address(url.replaceFirst("^[\\w.-]+=", ""), setting)));
    }

    private Path home() {
        return variables.path("HOME").orElseGet(() -> Path.of(System.getProperty("user.home")));
    }

    private Path userConfigFolder() {
        return variables.path("XDG_CONFIG_HOME").orElseGet(() -> home().resolve(".config"));
    }

    /** Later files override earlier ones. */
    private void readPip(Path etc) throws IOException {
        Optional<Path> configFile = variables.path("PIP_CONFIG_FILE").filter(Files::exists);
        if (configFile.equals(Optional.of(Path.of("/dev/null")))) {
            return;
        }
        List<Path> files = new ArrayList<>();
        for (String folder :
                variables.firstEnvValue("XDG_CONFIG_DIRS").orElse(etc + "/xdg").split(":")) {
            files.add(Path.of(folder, "pip/pip.conf"));
        }
        files.add(etc.resolve("pip.conf"));
        if (configFile.isEmpty()) {
            files.add(home().resolve(".pip/pip.conf"));
            files.add(userConfigFolder().resolve("pip/pip.conf"));
        }
        variables.path("VIRTUAL_ENV", "CONDA_PREFIX").ifPresent(folder -> files.add(folder.resolve("pip.conf")));
        configFile.ifPresent(files::add);
        for (Path file : files) {
            readIni(text(file));
        }
        add(main, pipOption("index-url").orElse(""), "index-url in pip.conf");
        if (extra.isEmpty()) {
            add(extra, pipOption("extra-index-url").orElse(""), "extra-index-url in pip.conf");
        }
    }

    private static String text(Path file) throws IOException {
        return Files.isRegularFile(file) && Files.isReadable(file)
                ? new String(Files.readAllBytes(file), StandardCharsets.UTF_8).replace("\uFEFF", "")
                : "";
    }

    private void readIni(String text) {
        String section = "";
        String key = null;
        int keyIndent = 0;
        for (String line : text.lines().toList()) {
            String content = line.strip();
            int indent = line.indexOf(content);
            if (content.isEmpty() || content.startsWith("#") || content.startsWith(";")) {
                continue;
            }
            if (key != null && indent > keyIndent) {
                pipOptions.merge(key, " " + content, String::concat);
            } else if (content.startsWith("[")) {
                section = content.substring(0, content.indexOf(']') + 1);
                key = null;
            } else {
                String[] parts = content.split("[=:]", 2);
                key = section + parts[0].strip().toLowerCase(Locale.ROOT).replace('_', '-');
                keyIndent = indent;
                pipOptions.put(key, parts.length == 2 ? parts[1] : "");
            }
        }
    }

    private Optional<String> pipOption(String key) {
        return variables
                .firstEnvValue("PIP_" + key.toUpperCase(Locale.ROOT).replace('-', '_'))
                .or(() -> Stream.of("[install]", "[global]")
                        .map(section ->
                                pipOptions.getOrDefault(section + key, "").strip())
                        .filter(value -> !value.isEmpty())
                        .findFirst());
    }

    private void readUv(Path etc) throws IOException {
        if (!main.isEmpty()) {
            return;
        }
        for (Path file : variables
                .path("UV_CONFIG_FILE")
                .map(List::of)
                .orElseGet(() -> List.of(userConfigFolder().resolve("uv/uv.toml"), etc.resolve("uv/uv.toml")))) {
            JsonNode settings;
            try {
                settings = new TomlMapper().readTree(text(file));
            } catch (IOException e) {
                // The parser's message could quote a password.
                throw new IOException(file + " is not valid TOML; correct it, or set PIP_INDEX_URL");
            }
            String setting = "the index in " + file;
            add(main, settings.at("/pip/index-url").asText(), setting);
            for (JsonNode index : settings.path("index")) {
                if (!index.path("explicit").asBoolean()) {
                    add(
                            index.path("default").asBoolean() ? main : preferred,
                            index.path("url").asText(),
                            setting);
                }
            }
            add(main, settings.path("index-url").asText(), setting);
        }
    }
}
