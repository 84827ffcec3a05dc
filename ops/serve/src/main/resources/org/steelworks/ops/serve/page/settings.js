/* The panel with the system message and how answers are chosen. An empty field leaves the choice to the model. */
import { button, byId, make } from './dom.js';
import { t } from './words.js';

const FIELDS = [
  { name: 'temperature', from: 0, to: 2, step: 0.1 },
  { name: 'top_p', from: 0.01, to: 1, step: 0.01 },
  { name: 'top_k', from: 0, to: 1000000, step: 1, whole: true },
  { name: 'max_tokens', from: 1, to: 1000000, step: 1, whole: true },
  { name: 'seed', from: 0, to: Number.MAX_SAFE_INTEGER, step: 1, whole: true },
];

const panel = byId('settings');

const row = (name, field, more) => make('div', { class: 'field' },
  make('label', { for: `set-${name}` }, t(`settings.${name}`)), field,
  make('p', { class: 'sub', id: `how-${name}` }, t(`settings.${name}.how`), ...(more ? [' · ', more] : [])),
  make('p', { class: 'bad', id: `bad-${name}`, role: 'alert' }));

const drawNumber = (talk, model, field, changed) => {
  const { name, from, whole } = field;
  const to = name === 'max_tokens' && model?.max_model_len ? model.max_model_len : field.to;
  const preset = model?.defaults?.[name];
  const input = make('input', { type: 'number', id: `set-${name}`, min: from, max: to, step: field.step, inputmode: whole ? 'numeric' : 'decimal', 'aria-describedby': `how-${name} bad-${name}` });
  input.value = talk.sampling[name] ?? '';
  input.placeholder = preset ?? '';
  const drawn = row(name, input, preset === undefined ? '' : t('settings.default', preset));
  input.addEventListener('input', () => {
    const value = input.valueAsNumber;
    const isEmpty = input.value === '' && !input.validity.badInput;
    const fits = value >= from && value <= to && (!whole || Number.isInteger(value));
    if (fits) talk.sampling[name] = value;
    else delete talk.sampling[name];
    input.setAttribute('aria-invalid', String(!fits && !isEmpty));
    drawn.lastChild.textContent = fits || isEmpty ? '' : t(whole ? 'settings.whole' : 'settings.range', from, to);
    changed();
  });
  return drawn;
};

export const isChanged = (talk) => Boolean(talk.system || Object.keys(talk.sampling).length);

export const drawSettings = (talk, model, changed) => {
  const system = make('textarea', { id: 'set-system', rows: 4, 'aria-describedby': 'how-system' });
  system.value = talk.system;
  system.addEventListener('input', () => {
    talk.system = system.value;
    changed();
  });
  const reset = button('reset', t('settings.reset'));
  reset.addEventListener('click', () => {
    talk.system = '';
    talk.sampling = {};
    changed();
    drawSettings(talk, model, changed);
    byId('set-temperature').focus();
  });
  panel.replaceChildren(
    make('div', { class: 'panel-head' }, make('h2', {}, t('settings')), button('close-settings', t('settings.close'))),
    ...(model?.chat === false ? [] : [row('system', system)]),
    ...FIELDS.map((field) => drawNumber(talk, model, field, changed)),
    reset);
};
