import { DeterministicEnvironment } from '../host/deterministic-environment.js';
import { Host, type HostedStep, type TimerInput } from '../host/host.js';

/** A host in the deterministic environment that stores nothing. An error of its machine is thrown at whoever runs it. */
export interface VolatileHost<Input, Step extends HostedStep> {
  readonly host: Host<Input, Step>;
  readonly environment: DeterministicEnvironment;
}

/** Creates a host that takes one input in each turn. */
export function volatileHost<Input, Step extends HostedStep>(
  step: (input: Input | TimerInput) => Step,
  report: (step: Step) => void,
): VolatileHost<Input, Step> {
  const environment = new DeterministicEnvironment();
  const host = new Host<Input, Step>(
    {
      limits: { batchInputs: 1 },
      step: (inputs) => inputs.map(step),
      report,
      onFailure(failure) {
        throw failure;
      },
    },
    environment,
  );
  return { host, environment };
}
