/** Commands that convert, clean, tokenize and pack data. */
package org.steelworks.ops.cli.data;
