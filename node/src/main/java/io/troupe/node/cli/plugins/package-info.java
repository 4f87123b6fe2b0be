/**
 * {@code troupe plugins}: lists the plug-ins that the nodes have loaded, and checks a directory of
 * plug-ins without a node. {@link io.troupe.node.cli.plugins.PluginWarnings} supplies the lines
 * about plug-ins in {@code troupe status}.
 */
@NullMarked
package io.troupe.node.cli.plugins;

import org.jspecify.annotations.NullMarked;
