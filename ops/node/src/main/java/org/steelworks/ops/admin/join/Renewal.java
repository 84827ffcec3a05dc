package org.steelworks.ops.admin.join;

import java.io.IOException;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.steelworks.core.io.Disk;

/** Renews the certificates of an authority and of the join files in its folder. Copies of the old files stay valid. */
public final class Renewal {
    private Renewal() {}

    /**
     * Checks every join file, then rewrites each with a new key and certificate and otherwise the same settings.
     *
     * @return the files that were rewritten
     */
    public static List<Path> renew(Path folder) throws IOException {
        CertificateAuthority authority = CertificateAuthority.open(folder);
        Map<Path, JoinBundle> bundles = new LinkedHashMap<>();
        for (Path file : joinFiles(folder)) {
            JoinBundle bundle = JoinBundle.read(file);
            if (!authority.isIssuerOf(bundle)) {
                throw new IOException(
                        file + " belongs to another cluster: move it out of " + folder + "; nothing was changed");
            }
            bundles.put(file, bundle);
        }
        if (bundles.isEmpty()) {
            throw new IOException(folder + " has no join file to renew: copy the machines' *" + JoinBundle.EXTENSION
                    + " files there");
        }
        CertificateAuthority renewed = authority.renew(folder);
        for (Map.Entry<Path, JoinBundle> entry : bundles.entrySet()) {
            JoinBundle old = entry.getValue();
            JoinBundle.issue(
                            renewed,
                            old.node(),
                            old.host(),
                            old.port(),
                            old.dataPort(),
                            old.roles(),
                            old.control(),
                            old.jobs(),
                            JoinKeys.of(old).hosts().toArray(String[]::new))
                    .write(entry.getKey());
        }
        renewed.writeForBrowsers(folder);
        return List.copyOf(bundles.keySet());
    }

    static List<Path> joinFiles(Path folder) throws IOException {
        return Disk.list(folder, file -> file.toString().endsWith(JoinBundle.EXTENSION));
    }
}
