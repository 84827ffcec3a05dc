/** Support bundles for bug reports, and backups of a node's folder. */
package org.steelworks.ops.admin.support;
