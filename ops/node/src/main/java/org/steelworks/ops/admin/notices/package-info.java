/** Generates the third-party notices of a release. */
package org.steelworks.ops.admin.notices;
