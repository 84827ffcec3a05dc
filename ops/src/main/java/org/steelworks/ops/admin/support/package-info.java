/** Files that leave a cluster: what a bug report needs, and backups of a node's folder. */
package org.steelworks.ops.admin.support;
