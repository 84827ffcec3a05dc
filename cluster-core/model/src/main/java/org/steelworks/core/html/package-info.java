/** The HTML builder of the dashboard and of the preprocessing report. */
package org.steelworks.core.html;
