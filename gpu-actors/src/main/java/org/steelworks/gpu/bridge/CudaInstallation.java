package org.steelworks.gpu.bridge;

import java.io.File;
import java.io.IOException;
import java.io.Reader;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Properties;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.steelworks.core.digest.Sha256;
import org.steelworks.core.io.Disk;

/**
 * The PyTorch that {@code steel gpu install} has chosen, and its bridge. Paths within the root are stored relative to it,
 * so the root can be copied to another machine.
 *
 * @param root the folder of {@code steel gpu install}
 * @param stamp identifies PyTorch's files at the time of the installation
 */
public record CudaInstallation(Path root, InstalledTorch torch, String stamp) {
    /** The environment variable that sets the root. The launcher provides a default. */
    public static final String VARIABLE = "STEEL_CUDA_DIR";

    /** DJL loads a library with this name in place of its own. */
    public static final String BRIDGE_FILE = "libdjl_torch.so";

    private static final String CHOICE_FILE = "pytorch.properties";

    /** Describes an installation of PyTorch's files as they are now. Its bridge may not exist yet. */
    public static CudaInstallation of(Path root, InstalledTorch torch) {
        return new CudaInstallation(root, torch, torch.stamp());
    }

    /** Returns the folder that {@link #VARIABLE} names, or empty if it is unset, as without the launcher. */
    public static Optional<Path> rootFromEnvironment() {
        return Optional.ofNullable(System.getenv(VARIABLE))
                .filter(folder -> !folder.isBlank())
                .map(folder -> Path.of(folder).toAbsolutePath().normalize());
    }

    /** Returns the installation in the folder that {@link #VARIABLE} names. */
    public static Optional<CudaInstallation> find() {
        return rootFromEnvironment().flatMap(CudaInstallation::read);
    }

    /** Returns a root's installation. A damaged record counts as none, because installing again repairs it. */
    public static Optional<CudaInstallation> read(Path root) {
        Properties values = new Properties();
        try (Reader in = Files.newBufferedReader(root.resolve(CHOICE_FILE))) {
            values.load(in);
            TorchBuild build = new TorchBuild(
                    values.getProperty("version", ""),
                    values.getProperty("commit", ""),
                    values.getProperty("cuda", ""),
                    split(values.getProperty("architectures", ""), " "));
            InstalledTorch torch = new InstalledTorch(
                    build,
                    values.getProperty("python", ""),
                    root.resolve(values.getProperty("folder", "")),
                    split(values.getProperty("libraries", ""), File.pathSeparator).stream()
                            .map(root::resolve)
                            .toList());
            return Optional.of(new CudaInstallation(root, torch, values.getProperty("stamp", "")))
                    .filter(_ -> build.whyUnsupported().isEmpty());
        } catch (IOException | IllegalArgumentException e) {
            return Optional.empty();
        }
    }

    private static List<String> split(String text, String separator) {
        return Stream.of(text.split(separator)).filter(part -> !part.isEmpty()).toList();
    }

    /** Makes this the root's installation, atomically. */
    public void write() throws IOException {
        Properties values = new Properties();
        values.setProperty("version", torch.build().version());
        values.setProperty("commit", torch.build().commit());
        values.setProperty("cuda", torch.build().cuda());
        values.setProperty("architectures", String.join(" ", torch.build().architectures()));
        values.setProperty("python", torch.python());
        values.setProperty("folder", stored(torch.folder()).toString());
        values.setProperty("libraries", storedLibraryFolders());
        values.setProperty("stamp", stamp);
        StringWriter text = new StringWriter();
        values.store(text, "Written by steel gpu install");
        Disk.replace(root.resolve(CHOICE_FILE), text.toString());
    }

    /** Returns a path relative to the root if it lies within it, and otherwise unchanged. */
    public Path stored(Path path) {
        return path.startsWith(root) ? root.relativize(path) : path;
    }

    private String storedLibraryFolders() {
        return torch.libraryFolders().stream()
                .map(folder -> stored(folder).toString())
                .collect(Collectors.joining(File.pathSeparator));
    }

    /** The folder of the bridge. Its name follows from all that the compilation reads, and it exists only when complete. */
    public Path bridge() {
        String inputs = Sha256.of(stamp + storedLibraryFolders() + BridgeSource.text());
        return root.resolve(
                "bridge-" + torch.build().release().replaceAll("[^\\w.]", "_") + "-" + inputs.substring(0, 12));
    }

    /** Why this installation no longer works, and what to do. */
    public Optional<String> problem() {
        String remedy = "; run " + torch.installCommand();
        if (!stamp.equals(torch.stamp())) {
            return Optional.of(torch.build().name() + " in " + torch.folder()
                    + " was upgraded, changed or removed after Steelworks was set up for it" + remedy);
        }
        return Files.isRegularFile(bridge().resolve(BRIDGE_FILE))
                ? Optional.empty()
                : Optional.of("this release of Steelworks is not set up for "
                        + torch.build().name() + " yet" + remedy);
    }
}
