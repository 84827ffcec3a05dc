package org.steelworks.ops.admin.join;

import java.util.List;

/**
 * A machine that is enrolled with an ephemeral invitation.
 *
 * @param number the number in its certificate
 * @param invitation the invitation's id
 * @param dismissAfterSeconds the absence after which it is dismissed
 */
public record EphemeralMachine(
        String name, long number, String invitation, List<String> roles, long dismissAfterSeconds) {}
