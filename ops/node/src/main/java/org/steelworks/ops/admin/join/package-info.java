/** Join files, invitations and certificates with which machines join a cluster, and the registry that revokes them. */
package org.steelworks.ops.admin.join;
