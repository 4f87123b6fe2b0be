/**
 * Loads plug-ins at startup: checks a directory's permissions, compiles its sources in memory,
 * opens its jars, and creates one instance of each plug-in class. Loading succeeds for all plug-ins
 * or for none. The interfaces of plug-ins are in {@link io.troupe.actors.policy}. Start reading at
 * {@link io.troupe.node.plugins.PluginLoader}.
 */
@NullMarked
package io.troupe.node.plugins;

import org.jspecify.annotations.NullMarked;
