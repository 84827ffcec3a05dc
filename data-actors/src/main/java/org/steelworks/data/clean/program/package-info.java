/** The filter that lets a user's program score documents. */
package org.steelworks.data.clean.program;
