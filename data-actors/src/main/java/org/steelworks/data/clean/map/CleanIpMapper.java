package org.steelworks.data.clean.map;

import org.steelworks.data.clean.Mapper;
import org.steelworks.text.IpScanner;

/** Replaces IPv4 addresses and unabbreviated IPv6 addresses. Careful mode keeps section and version numbers. */
public final class CleanIpMapper implements Mapper {
    public static final String NAME = "clean_ip_mapper";

    private final IpScanner addresses;

    /**
     * @param replacement the literal text that replaces an address
     * @param careful whether to replace only unambiguous addresses
     */
    public CleanIpMapper(String replacement, boolean careful) {
        addresses = new IpScanner(replacement, careful);
    }

    @Override
    public String name() {
        return NAME;
    }

    @Override
    public String map(String text) {
        return addresses.replace(text);
    }
}
