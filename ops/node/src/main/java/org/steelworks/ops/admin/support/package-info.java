/** Support bundles for bug reports, and the layout of a node's folder. */
package org.steelworks.ops.admin.support;
