package org.steelworks.core.node;

import com.typesafe.config.Config;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.X509Certificate;
import java.util.Collections;
import org.slf4j.LoggerFactory;

/** Reads when a node's TLS certificate stops being valid. */
public final class CertificateEnd {
    private CertificateEnd() {}

    /**
     * Returns the earliest end among the node's certificate and its authorities, in epoch milliseconds. Returns 0 if the
     * node has no certificate. Blocks on the disk.
     */
    public static long earliestMs(Config root) {
        Config tls = root.getConfig("steel.cluster.tls");
        if (tls.getString("key-store").isEmpty()) {
            return 0;
        }
        try {
            char[] password = Files.readString(Path.of(tls.getString("password-file")))
                    .strip()
                    .toCharArray();
            KeyStore store =
                    KeyStore.getInstance(Path.of(tls.getString("key-store")).toFile(), password);
            long endMs = Long.MAX_VALUE;
            for (String alias : Collections.list(store.aliases())) {
                for (Certificate certificate :
                        store.isKeyEntry(alias) ? store.getCertificateChain(alias) : new Certificate[0]) {
                    endMs = Math.min(
                            endMs,
                            ((X509Certificate) certificate)
                                    .getNotAfter()
                                    .toInstant()
                                    .toEpochMilli());
                }
            }
            return endMs == Long.MAX_VALUE ? 0 : endMs;
        } catch (IOException | GeneralSecurityException | IllegalArgumentException e) {
            LoggerFactory.getLogger(CertificateEnd.class)
                    .warn("The end of the node's certificate is unknown: {}", e.toString());
            return 0;
        }
    }
}
