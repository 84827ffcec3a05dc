/** The preprocessing pipeline: streams each unit through the operators, and merges the units' output. */
package org.steelworks.data.clean.flow;
