import { Command } from 'commander';
import { expect, it } from 'vitest';
import { defineSetupCommands } from '../../src/cli/node-setup.js';

it.each(['init', 'join'])('node %s reads --bank in NFC, as a manifest spells it', (name) => {
  const node = new Command();
  defineSetupCommands(node);
  const command = node.commands.find((each) => each.name() === name)!;
  command.parseOptions(['--bank', 'zu\u0308rich']);
  expect(command.opts().bank).toBe('z\u00fcrich');
});
