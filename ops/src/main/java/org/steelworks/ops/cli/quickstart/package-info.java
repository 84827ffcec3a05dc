/** {@code steel quickstart}. */
package org.steelworks.ops.cli.quickstart;
