"""Writes what Jinja2 makes of small templates and whole chat templates, with the settings of transformers.

    pip install transformers==5.27.1 jinja2==3.1.6
    python tools/make_chat_cases.py data-actors/text/src/test/resources/chat/cases.json

Tests of the package data.chat.template expect the same. All templates are our own. It is 14:05:09 on 7 March 2025.
"""

import datetime
import json
import sys
from pathlib import Path

from transformers.utils import chat_template_utils


class Then(datetime.datetime):
    @classmethod
    def now(cls, tz=None):
        return cls(2025, 3, 7, 14, 5, 9)


VALUES = {
    "s": " Où \"est\" l'été?\n🙂灯 ",
    "e": "",
    "w": "one two  three",
    "n": 7,
    "z": 0,
    "f": 2.5,
    "t": True,
    "no": None,
    "l": ["b", "A", "c"],
    "nums": [3, 1, 2],
    "m": {"k": "v", "a": {"b": [1, {"c": None}]}},
    "rows": [{"x": 1, "y": "p"}, {"x": 2, "y": "q"}, {"x": 1, "y": "r"}, {"y": "s"}],
}

# one line, one template
LINES = r"""
{{ s.strip() }}|{{ s|trim }}|{{ s.lstrip() }}|{{ s.rstrip() }}|{{ s.strip(' ?') }}|{{ 'xxaxx'|trim('x') }}
{{ s|length }} {{ s[2] }} {{ s[-2] }} {{ s[-3:] }} {{ s[:3] }} {{ s[::-1] }} {{ s[1:8:2] }} {{ s[100] }} {{ s[5:2] }}
{{ s.split() }} {{ s.split(' ') }} {{ w.split(' ',1) }} {{ w.split(None,1) }} {{ w.rsplit(' ',1) }} {{ 'a,b,'.split(',')[-1] }}|{{ w.split('e')[0] }}
{{ s.upper() }} {{ s.title() }} {{ s|title }} {{ s.capitalize() }} {{ w|capitalize }} {{ 'ÉTÉ straße'|lower }} {{ 'straße'.upper() }} {{ "they're bill's-friends"|title }} {{ "they're bill's-friends".title() }}
{{ 'abcabc'.find('c') }} {{ 'abcabc'.rfind('c') }} {{ 'abc'.find('x') }} {{ 'aXbX'.replace('X','--') }} {{ 'aXbX'.replace('X','--',1) }} {{ 'aXbX'|replace('X','1') }} {{ 'aa'.count('a') }}
{{ 'abc'.startswith('a') }} {{ 'abc'.endswith('bc') }} {{ 'abc'.startswith(('x','a')) }} {{ 'abc'.removeprefix('a') }} {{ 'abc'.removesuffix('x') }} {{ 'a:b:c'.partition(':') }} {{ 'a:b:c'.rpartition(':') }}
{{ l }} {{ m }} {{ nums }} {{ [s, 'it\'s', "q\"'"] }} {{ (1,) }} {{ (1,2) }} {{ () }} {{ [] }} {{ {} }} {{ [none,true,1.0] }} {{ '\t\x00\u200b\xa0é' | list }}
{{ m.k }} {{ m['k'] }} {{ m.missing }} {{ m.get('k') }} {{ m.get('q') }} {{ m.get('q','d') }} {{ m.a.b[1].c }} {{ m.items()|list }} {{ m.keys()|list }} {{ m.values()|list }} {{ m|items|list }}
{{ m|tojson }} {{ m|tojson(indent=2) }} {{ s|tojson }} {{ s|tojson(ensure_ascii=True) }} {{ {'b':1,'a':[]}|tojson(sort_keys=True) }} {{ [1,{}]|tojson(indent=4) }} {{ [1,2.0,none,true]|tojson(separators=(',',':')) }} {{ '</a> \\ \x01'|tojson }} {{ {1:2}|tojson }}
{{ 1+2*3 }} {{ (1+2)*3 }} {{ 7//2 }} {{ -7//2 }} {{ 7%3 }} {{ -7%3 }} {{ 7/2 }} {{ 6/2 }} {{ 1.5+1 }} {{ 10/3 }} {{ 1e20 }} {{ 0.1+0.2 }} {{ 1/3*1e-5 }} {{ -n }} {{ +n }} {{ - -n }} {{ true+1 }} {{ 1e16 }} {{ 123456789012345.0 }} {{ 5e-324 }} {{ 2.0 }}
{{ -3|abs }} {{ (-3)|abs }} {{ '3'|int + 1 }} {{ 'x'|int }} {{ 'x'|int(5) }} {{ '2.7'|int }} {{ 2.7|int }} {{ '2.5'|float }} {{ 'a'|float }} {{ ' 4 '|int }}
{{ 1 < 2 < 3 }} {{ 1 < 3 < 2 }} {{ 'a' < 'b' }} {{ 1 == 1.0 }} {{ 1 == true }} {{ 'a' == none }} {{ [1,2] == [1,2] }} {{ m == m }} {{ undefinedthing == alsoundefined }} {{ [1] == (1,) }}
{{ 'a' in 'abc' }} {{ 'x' not in 'abc' }} {{ 'k' in m }} {{ 3 in nums }} {{ not 'a' in 'abc' }} {{ 'a' in undefinedthing }} {{ not not t }} {{ 'b' in l and 'A' in l or false }}
{{ t and 'yes' or 'no' }} {{ e or 'empty' }} {{ z or none }} {{ none and 1 }} {{ 'a' if z else 'b' }} {{ 'a' if z }} {{ 'a' if t else 'b' if z else 'c' }} {{ 1 if z else 2 if z else 3 }}
{{ 'a' ~ 1 ~ none ~ undefinedthing ~ true ~ 1.5 }} {{ 'a' + 'b' ~ 'c' }} {{ 'ab' * 3 }} {{ [0]*2 }} {{ l + nums }} {{ 1 ~ 2 + 3 if false else 'x' }}
{{ x is defined }} {{ n is defined and n is not none }} {{ no is none }} {{ s is string }} {{ m is mapping }} {{ l is iterable }} {{ s is iterable }} {{ m is sequence }} {{ n is number }} {{ n is odd }} {{ n is even }} {{ n is divisibleby 7 }} {{ n is divisibleby(3) }} {{ t is true }} {{ n is integer }} {{ f is float }} {{ t is boolean }} {{ t is number }} {{ t is integer }} {{ 'a' is in 'abc' }} {{ n is eq 7 }} {{ n is gt 3 }} {{ 'a' is lower }} {{ no is not defined }} {{ undefinedthing is iterable }} {{ range is callable }} {{ m.missing is defined }} {{ m.a.missing is undefined }}
{{ l|join(', ') }} {{ nums|join }} {{ l|first }} {{ l|last }} {{ l|sort }} {{ l|sort(case_sensitive=true) }} {{ nums|sort(reverse=true) }} {{ l|reverse|list }} {{ w|reverse }} {{ [1,1,2]|unique|list }} {{ l|map('upper')|join('') }} {{ rows|map(attribute='y')|join('-') }} {{ rows|map(attribute='x',default=0)|list }}
{{ rows|selectattr('x','equalto',1)|map(attribute='y')|list }} {{ rows|selectattr('x')|list|length }} {{ rows|rejectattr('x','defined')|list }} {{ nums|select('gt',1)|list }} {{ nums|reject('odd')|list }} {{ rows|sort(attribute='y',reverse=true)|map(attribute='y')|list }} {{ [0,1]|select|list }}
{{ x|default('d') }} {{ e|default('d') }} {{ e|default('d',true) }} {{ no|default('d') }} {{ x|d }} {{ x|default(none) }} {{ m.q|default('z')|upper }}
{{ 'a\nb\n\nc'|indent }} {{ 'a\nb\n\nc'|indent(2,true) }} {{ 'a\n\nb'|indent(2,blank=true) }} {{ 'a\nb\n'|indent(first=true) }} {{ 'a\nb'|indent('>') }}
{{ "a\tb\\n\x41\u00e9\101 \q" }} {{ 'don\'t' }} {{ 'a' 'b' }} {{ "\U0001F642" }}
{{ range(3)|list }} {{ range(1,7,2)|list }} {{ range(3,0,-1)|list }} {{ dict(a=1,b='x') }} {{ namespace(a=1).a }} {{ {'a':1,'b':[2]}.b[0] }}
{{ strftime_now('%d %b %Y') }} {{ strftime_now('%Y-%m-%d %H:%M:%S %A %B %j %p %I %y %a %-d %%') }}
{% for x in nums %}{{ loop.index }}{{ loop.index0 }}{{ loop.revindex }}{{ loop.revindex0 }}{{ loop.first }}{{ loop.last }}{{ loop.length }}{{ loop.previtem }}{{ loop.nextitem }}{{ loop.cycle('a','b') }}{{ loop.changed(x) }};{% endfor %}
{% for k, v in m.items() %}{{ k }}={{ v }};{% endfor %}{% for x in nums if x > 1 %}{{ loop.index }}{{ x }}{% else %}none{% endfor %}{% for x in [] %}{% else %}none{% endfor %}{% for x in undefinedthing %}{% else %}U{% endfor %}{% for c in 'a🙂' %}[{{ c }}]{% endfor %}{% for k in m %}{{ k }}{% endfor %}
{% set x = 1 %}{% for i in nums %}{{ x }}{% set x = i %}{{ x }}{% endfor %}{{ x }}{% if t %}{% set x = 9 %}{% endif %}{{ x }}
{% set ns = namespace(a=0, b='') %}{% for i in nums %}{% set ns.a = ns.a + i %}{% set ns.b = ns.b ~ i %}{% endfor %}{{ ns.a }}{{ ns.b }}{{ ns.zzz }}
{% set a, b = 1, 'x' %}{{ a }}{{ b }}{% set (c, d) = (b, a) %}{{ c }}{{ d }}{% set q %} in {{ a }} {% endset %}[{{ q }}]{% set r | upper | trim %} in {{ a }} {% endset %}[{{ r }}]
{% for i in range(9) %}{% if i == 2 %}{% continue %}{% endif %}{% if i > 4 %}{% break %}{% endif %}{{ i }}{% endfor %}
{% macro f(a, b='B', c=a) %}({{ a }}{{ b }}{{ c }}){% endmacro %}{{ f(1) }}{{ f(1,2) }}{{ f(b=3,a=2) }}{{ f() }}{{ f(*[4,5]) }}{{ f(**{'a':6}) }}{{ f('x')|upper }}{{ f(1) is string }}
{% macro r(n) %}{{ n }}{% if n > 0 %}{{ r(n-1) }}{% endif %}{% endmacro %}{{ r(4) }}{% macro g() %}<{{ caller() }}>{% endmacro %}{% call g() %}in{{ n }}{% endcall %}{% macro h() %}{{ caller('a') }}{% endmacro %}{% call(x) h() %}{{ x }}!{% endcall %}
{% with a=1, b=2 %}{{ a }}{{ b }}{% endwith %}{{ a }}{% filter upper %}abc{{ s }}{% endfilter %}{% generation %}gen{% set inner = 1 %}{% endgeneration %}{{ inner }}{% print n %}
{% raw %}{{ raw }} {% if %}{% endraw %}|{%- raw -%}  x {%- endraw %} y{# comment {{ x }} #}z{#- a -#}  w
{{ {'a': {'b': 1}}}}{{ {'a':1}['a'] }}{{ [[1,2],[3]][0][1] }}{{ m.a['b'][0] }}{{ m['a'].b.0 }}
{{ l.index('c') }} {{ l.count('A') }} {{ nums[0:2] }} {{ nums[::-1] }} {{ nums[-1] }} {{ nums[1:] }} {{ nums[:-1] }} {{ nums[5:] }} {{ nums[-9:2] }} {{ nums[9] }} {{ rows[0].y }} {{ rows[::2]|length }}
{{ 'a-b'.split('-')|map('upper')|list }} {{ 'x'.join(l) }} {{ ','.join(['1']) }} {{ 'A b'.swapcase is defined }} {{ '12'.isdigit() }} {{ 'a1'.isalnum() }} {{ ' '.isspace() }} {{ 'a\nb\r\nc'.splitlines() }}
{{ s | string | length }} {{ 5|string + 'a' }} {{ [1,2]|string }} {{ '<b>'|safe }} {{ none|string }} {{ true|string }} {{ none|trim }} {{ none|upper }}
{{ m|dictsort }} {{ m.a|length }} {{ 'abc'|list }} {{ 'abc'|last }} {{ ''|first }} {{ m|list }}
{% if n == 7 and not (n is none) %}A{% elif n == 8 %}B{% else %}C{% endif %}{% if x %}{% elif n %}D{% endif %}{% if tools %}{% elif false %}{% else %}E{% endif %}
{{ x.y }}
{{ x + 1 }}
{{ 'a' + 1 }}
{{ 'a' + none }}
{{ x() }}
{{ no.foo }}
{{ no.foo.bar }}
{{ n.foo }}
{{ l.append(1) }}
{{ m.update({}) }}
{{ m.k.nope() }}
{{ raise_exception('No ' + bos_token) }}
{% for x in none %}{% endfor %}
{{ 1 // 0 }}
{{ 1 < 'a' }}
{{ none | length }}
{{ 'a'.split('') }}
{{ x|tojson }}
{% set n.a = 1 %}
{% set ns = namespace() %}{% set ns.items = 1 %}{{ ns.items }}
{{ "%s" % 1 if false else 'ok' }}
""".strip().split("\n")

# white space around tags
SPACES = [
    "a\n  {% if t %}\n  b\n  {% endif %}\n c\n",
    "  {% if t %}x{% endif %}  \n y",
    "a {%- if t -%}  b  {%- endif -%} c",
    "a\n  {%+ if t %}b{% endif +%}\n c",
    "  {{ n }}  \n  {{- n -}}  \n x",
    "{# c #}\na\n  {# d #}\nb\n\n",
    "a\r\nb{% if t %}\r\nc{% endif %}\r\n",
    "{%- for i in nums %}\n    {%- if loop.first %}\n        {{- 'F\\n' }}\n    {%- else %}\n        {{- i }}\n    {%- endif %}\n{%- endfor %}\n\n",
    "\t{% set a = 1 %}\t{% set b = 2 %}\n{{ a }}{{ b }}",
    "{{ n -}}\n  {% if t %} x{% endif %}",
    "x{{ n }}\n{% if t %}\n\n{% endif %}\n y {% if t %} \n{% endif %}z",
    "{% if t %}a{% endif -%}\n   {% if t %}b{% endif %}",
    "\u00a0{%- if t %}\u00a0 x\u00a0{%- endif %}\u001cy",
    "{% raw %}\n a {% endraw %}\n b",
    "a\n   {% raw %} q{% endraw %}",
    "{{ {'a': '}}'}['a'] }}{{ '%}' }}",
    "{%if t%}{{n}}{%endif%}",
    "{% if t %}\n{{ n }}\n{% endif %}\n",
    "{%-if t-%} k {%-endif-%} ",
    "{{\n n \n|\nstring }}",
]

USER = {"role": "user", "content": " Where is \"the\" lighthouse?\n<b>灯塔</b> 🙂 "}
SYSTEM = {"role": "system", "content": " Be brief. "}
ASSISTANT = {"role": "assistant", "content": "<think>\nOn the rock?\n</think>\n\nOn the rock.\n"}
THANKS = {"role": "user", "content": "Thanks"}

CONVERSATIONS = [
    [USER],
    [SYSTEM, USER],
    [SYSTEM, USER, ASSISTANT, THANKS],
    [USER, ASSISTANT],
    [USER, THANKS],
    [SYSTEM],
]

CHATS = {
    "square brackets, turns in order": """{{ bos_token }}
{%- if messages[0]['role'] == 'system' -%}
    {%- set head = messages[0]['content'].strip() ~ '\\n--\\n' -%}
    {%- set turns = messages[1:] -%}
{%- else -%}
    {%- set head = '' -%}
    {%- set turns = messages -%}
{%- endif -%}
{%- for turn in turns -%}
    {%- if (turn['role'] == 'user') != (loop.index0 % 2 == 0) -%}
        {{ raise_exception('After ' + turn.role + ' somebody else has to speak') }}
    {%- endif -%}
    {%- if turn['role'] == 'user' -%}
        {{ '[ASK] ' + (head if loop.first else '') + turn['content'] | trim + ' [/ASK]' }}
    {%- else -%}
        {{ ' ' + turn['content'].split('</think>')[-1].lstrip('\\n') + eos_token }}
    {%- endif -%}
{%- endfor -%}
""",
    "roles as tokens, a namespace, no system messages": """{% set ns = namespace(system='', last=-1) %}
{% for message in messages %}
    {% if message.role == 'system' %}{% set ns.system = ns.system + message.content %}{% continue %}{% endif %}
    {% if message.role == 'user' %}{% set ns.last = loop.index0 %}{% endif %}
{% endfor %}
{% for message in messages if message.role != 'system' %}
<|{{ message.role }}|>
{{ ns.system if loop.first }}{{ message.content }}<|end|>
{% endfor %}
{% if add_generation_prompt %}<|assistant|>
{% else %}{{ eos_token }}{% endif %}""",
    "macros, the date, tools": """{%- macro part(role, text, end='<|stop|>') -%}
<|from|>{{ role }}<|to|>{{ text | trim }}{{ end }}
{%- endmacro -%}
{%- if not date is defined %}{% set date = strftime_now('%d %B %Y') %}{% endif -%}
{{- part('system', 'Today is ' ~ date ~ '.' ~ ('\\n' ~ tools | tojson(indent=2) if tools else '')) -}}
{%- for m in messages %}
    {%- if m.content is string and m.tool_calls is not defined %}
        {%- generation %}{{ part(m.role | upper, m['content']) }}{% endgeneration %}
    {%- elif m.content is iterable %}
        {%- for piece in m.content | selectattr('type', 'equalto', 'text') %}{{ piece.text }}{% endfor %}
    {%- endif %}
{%- endfor %}
{%- if add_generation_prompt %}{{ part('ASSISTANT', '', end='') }}{% endif %}""",
}

# Templates with other syntaxes for calls, or other fields than OpenAI's. Each has the fields of the answer as its model
# expects them, and optionally those of the system message and the result.
FUNCTION = {"name": "tide", "parameters": {"properties": {"port": {"type": "string"}, "high": {"type": "boolean"}}}}
TOOLS = [{"type": "function", "function": FUNCTION}]
CALLS = [{"name": "tide", "arguments": {"port": "42", "high": True}}, {"name": "tide", "arguments": {"at": [1, "é"]}}]
TOOL_CALLS = [{"type": "function", "function": call} for call in CALLS]
THOUGHT = "<think>\nHm.\n</think>\n\n"
TURNS = """{{ tools | tojson if tools }}{% for m in messages %}<|{{ m.role }}|>{% generation %}BODY<|end|>\
{% endgeneration %}{% endfor %}{{ '<|assistant|>' if add_generation_prompt }}"""
WITHOUT_TOOLS = TURNS.replace("{{ tools | tojson if tools }}", "")

LAYOUTS = {
    "XML": {
        "template": TURNS.replace(
            "BODY",
            """{{ '<think>\\n' ~ m.reasoning_content | trim ~ '\\n</think>\\n\\n' if m.role == 'assistant' }}\
{{ m.content }}{% for c in m.tool_calls %}{{ '\\n' if loop.previtem }}<call>\n<function={{ c.function.name }}>
{% for k, v in c.function.arguments | items %}<parameter={{ k }}>
{{ v | tojson | safe if v is sequence and v is not string else v | string }}
</parameter>\n{% endfor %}</function>\n</call>{% endfor %}""",
        ).replace("'<|assistant|>'", "'<|assistant|><think>\\n'"),
        "answer": {"content": "", "reasoning_content": "Hm.", "tool_calls": TOOL_CALLS},
    },
    "a Python list, the field thinking": {
        "template": TURNS.replace(
            "BODY",
            """{{ '<think>' + m.thinking + '</think>' if m.thinking is defined }}{{ m.content }}\
{% for c in m.tool_calls %}{{ '<calls>[' if loop.first }}{{ c.function.name }}(\
{% for k, v in c.function.arguments.items() %}{{ k }}={{ "'" + v + "'" if v is string else v }}\
{{ ', ' if not loop.last }}{% endfor %}){{ ']</calls>' if loop.last else ', ' }}{% endfor %}""",
        ),
        "answer": {"content": "", "thinking": "Hm.", "tool_calls": TOOL_CALLS},
    },
    "Python calls in the content": {
        "template": TURNS.replace("BODY", "{{ m.content }}"),
        "tokens": ["<|tool_call_start|>", "<|tool_call_end|>"],
        "answer": {
            "content": THOUGHT + '<|tool_call_start|>[tide(port="42", high=True), tide(at=[1, "é"])]<|tool_call_end|>'
        },
    },
    "the fields functions and function_calls, the role environment": {
        "template": WITHOUT_TOOLS.replace("in messages", "in messages if m.role != 'tool'").replace(
            "BODY",
            "{{ m.content }}{{ m.get('functions', '') }}"
            "{{ '<calls>' + m.function_calls + '</calls>' if m.function_calls }}",
        ),
        "system": {"functions": json.dumps(TOOLS)},
        "answer": {"content": THOUGHT, "function_calls": 'tide(port="42", high=true)\ntide(at=[1, "é"])'},
        "result": {"role": "environment"},
    },
    "the field tools, JSON calls in the content": {
        "template": WITHOUT_TOOLS.replace("BODY", "{{ m.content }}{{ '<|tool|>' + m['tools'] if 'tools' in m }}"),
        "tokens": ["<|tool_call|>", "<|/tool_call|>"],
        "system": {"tools": json.dumps([FUNCTION])},
        "answer": {"content": THOUGHT + "<|tool_call|>" + json.dumps(CALLS, ensure_ascii=False) + "<|/tool_call|>"},
    },
    "reasoning as a part of the content": {
        "template": TURNS.replace(
            "BODY",
            "{{ m.content if m.content is string else '[THINK]' + m.content[0].thinking + '[/THINK]' }}"
            "{% for c in m.tool_calls %}[CALL]{{ c.function.name }}[ARGS]"
            "{{ c.function.arguments | tojson }}{% endfor %}",
        ),
        "tokens": ["[THINK]", "[/THINK]"],
        "answer": {"content": [{"type": "thinking", "thinking": "Hm."}], "tool_calls": TOOL_CALLS},
    },
}


def layout_case(name, layout):
    messages = [
        {**SYSTEM, **layout.get("system", {})},
        THANKS,
        {"role": "assistant", **layout["answer"]},
        {"role": "tool", "content": "Six.", **layout.get("result", {})},
    ]
    texts = {
        key: render(layout["template"], {"messages": messages[:end], "tools": TOOLS, "add_generation_prompt": end != 3})
        for key, end in (("prompt", 2), ("answered", 3), ("continued", 4))
    }
    return {"name": name, "template": layout["template"], "tokens": layout.get("tokens", []), **texts}


FAMILY_TEMPLATES = {"GEMMA4": "channel.jinja", "EXAONE4": "brackets.jinja"}
FAMILY_CALLS = [
    {"name": "tide", "arguments": {"port": 'a "b"\n\\{,}', "At": [1.5, None, {"é": True}]}},
    {"name": "now", "arguments": {}},
]


def family_answers(family, thinking):
    """Returns each answer of a conversation as the template writes it after its prompt."""
    template = Path(sys.argv[1]).with_name(FAMILY_TEMPLATES[family]).read_text(encoding="utf-8")
    calls = [{"id": call["name"], "type": "function", "function": call} for call in FAMILY_CALLS]
    messages = [
        THANKS,
        {"role": "assistant", "content": "", "reasoning_content": "Hm.", "tool_calls": calls},
        *({"role": "tool", "tool_call_id": call["id"], "content": "Six."} for call in calls),
        {"role": "assistant", "content": "At six.", "reasoning_content": "So."},
        THANKS,
        {"role": "assistant", "content": "Bye.", "reasoning_content": "Done."},
    ]
    values = {"tools": TOOLS, "enable_thinking": thinking, "skip_think": False}
    for index in (1, 4, 6):
        answer = messages[index] if thinking else {**messages[index], "reasoning_content": ""}
        prompt = render(template, {**values, "messages": messages[:index], "add_generation_prompt": True})["text"]
        whole = render(template, {**values, "messages": [*messages[:index], answer]})["text"]
        if not whole.startswith(prompt):
            raise ValueError(f"{family}: answer {index} does not continue its prompt")
        yield {
            "name": f"{family}, message {index}, thinking {thinking}",
            "family": family,
            "thinking": thinking,
            "messages": messages[: index + 1],
            "prompt": prompt,
            "answer": whole[len(prompt) :].rstrip(),
        }


def render(template, values):
    try:
        return {"text": chat_template_utils._compile_jinja_template(template).render(**values)}
    except Exception as error:
        return {"error": str(error), "raised": type(error).__name__ == "TemplateError"}


def main():
    chat_template_utils.datetime = Then
    given = {"tools": None, "documents": None, "bos_token": "<s>", "eos_token": "</s>"}
    cases = {
        "values": VALUES,
        "constructs": [{"template": t, **render(t, VALUES)} for t in LINES + SPACES],
        "given": given,
        "tools": TOOLS,
        "calls": CALLS,
        "layouts": [layout_case(name, layout) for name, layout in LAYOUTS.items()],
        "family_answers": [
            answer for family in FAMILY_TEMPLATES for mode in (False, True) for answer in family_answers(family, mode)
        ],
        "chats": [
            {
                "name": name,
                "template": template,
                "messages": messages,
                "add_generation_prompt": prompt,
                **render(template, {**given, "messages": messages, "add_generation_prompt": prompt}),
            }
            for name, template in CHATS.items()
            for messages in CONVERSATIONS
            for prompt in (True, False)
        ],
    }
    with open(sys.argv[1], "w", encoding="utf-8") as out:
        json.dump(cases, out, ensure_ascii=False, indent=1)
        out.write("\n")


main()
