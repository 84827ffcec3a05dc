/** Validated, immutable descriptions of models and runs. */
package org.steelworks.core.spec;
