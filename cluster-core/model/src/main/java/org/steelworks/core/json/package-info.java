/** The JSON mapper that the modules share. */
package org.steelworks.core.json;
